import type { Codec, Core, Effects, Envelope, Input } from '@flotilla/protocols';
import type { Scheduled } from '../kernel/scheduler.ts';
import type { Endpoint } from './datagrams.ts';
import type { Weather } from './weather.ts';
import type { CoreWorld } from './world.ts';

/** The runtime of a machine, around a core with further inputs `In` and the effects `Out`. */
export interface CoreDriver<M, R, In, Out> {
	readonly name: string;
	readonly member?: string;
	readonly weather: Weather;
	readonly codec: Codec<R>;
	create(records: readonly R[], nowMs: number): Core<In | Input<M>, Out>;
	send(to: string, message: M): void;
	carryOut(effects: Out): void;
}

/** Everything that a crash destroys. */
interface Process<M, R, In, Out> {
	alive: boolean;
	pausedUntilMs: number;
	readonly core: Core<In | Input<M>, Out>;
	readonly startedAtMs: number;
	readonly unsynced: Effects<M, R>[];
	durableCount: number;
	held: Envelope<M>[];
	isSyncing: boolean;
	isDrainDue: boolean;
	timer: { readonly atMs: number; readonly event: Scheduled } | undefined;
}

/** Runs a core as its interface demands and no better, with a disk and a clock that drifts. */
export class CoreMachine<M, R, In, Out extends Effects<M, R>> implements Endpoint<M> {
	readonly name: string;
	readonly member: string;
	/** No sync that begins before this time ends before it. */
	stalledUntilMs = 0;
	/** The sum of the jumps of its clock. */
	clockAheadMs = 0;
	readonly #world: CoreWorld;
	readonly #app: CoreDriver<M, R, In, Out>;
	readonly #clockRate: number;
	#disk: R[] = [];
	#process: Process<M, R, In, Out> | undefined;

	constructor(world: CoreWorld, app: CoreDriver<M, R, In, Out>) {
		this.name = app.name;
		this.member = app.member ?? app.name;
		this.#world = world;
		this.#app = app;
		this.#clockRate = 0.85 + world.draw(0.3);
		world.machines.push(this.name);
		world.after(0, () => this.start());
	}

	get isUp(): boolean {
		return this.#process !== undefined;
	}

	start(): void {
		if (this.isUp) return;
		if (this.#disk.length > 0) this.#world.remark(this.name, 'restarts');
		this.#process = {
			alive: true,
			pausedUntilMs: 0,
			core: this.#app.create([...this.#disk], this.clockAheadMs),
			startedAtMs: this.#world.nowMs,
			unsynced: [],
			durableCount: 0,
			held: [],
			isSyncing: false,
			isDrainDue: false,
			timer: undefined,
		};
		this.#drain(this.#process);
	}

	/** Cuts the power. Any beginning of the unsynced records survives. */
	crash(): void {
		const world = this.#world;
		if (this.#process === undefined) return;
		for (const { records, startsOver } of this.#process.unsynced) {
			if (world.happens(0.3)) {
				this.#persist(records, startsOver);
				continue;
			}
			if (!startsOver) this.#persist(records.slice(0, world.draw(records.length)), false);
			world.count('crashes that lost records');
			break;
		}
		this.#process.alive = false;
		this.#process = undefined;
		world.fault([this.name], 'loses power');
		const { downMs } = this.#app.weather;
		if (downMs < Infinity) world.after(world.draw(downMs), () => this.start());
	}

	pause(forMs: number): void {
		if (this.#process !== undefined) this.#process.pausedUntilMs = this.#world.nowMs + forMs;
	}

	/** Schedules an event of the running process, which a crash cancels. */
	after(delayMs: number, run: () => void): void {
		if (this.#process !== undefined) this.#world.scheduler.schedule(delayMs, this.#process, run);
	}

	receive(from: string, message: M): void {
		this.step({ kind: 'message', from, message });
	}

	/** Gives the core an input in a separate event. */
	notify(input: In): void {
		this.after(0, () => this.step(input));
	}

	step(input: In | Input<M>): void {
		const world = this.#world;
		const process = this.#process;
		if (process === undefined) return;
		if (process.pausedUntilMs > world.nowMs) {
			this.after(0, () => this.step(input));
			return;
		}
		process.core.step(this.#clockOf(process), input);
		if (process.isDrainDue) return;
		const { batchedShare, latencyMs } = this.#app.weather;
		process.isDrainDue = world.happens(batchedShare);
		if (process.isDrainDue) this.after(world.draw(latencyMs), () => this.#drain(process));
		else this.#drain(process);
	}

	#clockOf({ startedAtMs }: Process<M, R, In, Out>): number {
		return (this.#world.nowMs - startedAtMs) * this.#clockRate + this.clockAheadMs;
	}

	#drain(process: Process<M, R, In, Out>): void {
		const effects = process.core.drain();
		process.isDrainDue = false;
		this.#world.trace.add(this.#world.nowMs + effects.messages.length);
		if (effects.records.length > 0) process.unsynced.push(effects);
		this.#sync(process);
		this.#send(process, effects.messages);
		this.#setTimer(process, effects.wakeAtMs);
		this.#app.carryOut(effects);
	}

	/** Keeps an earlier timer, because cores must bear early wakes. */
	#setTimer(process: Process<M, R, In, Out>, atMs: number): void {
		if (atMs >= (process.timer?.atMs ?? Infinity)) return;
		process.timer?.event.cancel();
		const delayMs = (atMs - this.#clockOf(process)) / this.#clockRate + 0.001;
		const event = this.#world.scheduler.schedule(delayMs, process, () => {
			process.timer = undefined;
			this.step({ kind: 'wake' });
		});
		process.timer = { atMs, event };
	}

	#send(process: Process<M, R, In, Out>, envelopes: readonly Envelope<M>[]): void {
		for (const envelope of envelopes) {
			const { to, message, after } = envelope;
			if (after > process.durableCount) process.held.push(envelope);
			else if (to === this.member) this.after(0, () => this.receive(to, message));
			else this.#app.send(to, message);
		}
	}

	#sync(process: Process<M, R, In, Out>): void {
		const world = this.#world;
		const { weather } = this.#app;
		const { length } = process.unsynced;
		if (process.isSyncing || length === 0) return;
		process.isSyncing = true;
		this.after(Math.max(world.draw(2 * weather.syncMs), this.stalledUntilMs - world.nowMs), () => {
			if (world.happens(weather.fatalSyncShare)) return this.crash();
			for (const { records, startsOver } of process.unsynced.splice(0, length)) {
				this.#persist(records, startsOver);
				process.durableCount += records.length;
			}
			process.isSyncing = false;
			this.#send(process, process.held.splice(0));
			this.#sync(process);
		});
	}

	#persist(records: readonly R[], startsOver: boolean): void {
		const { codec, weather } = this.#app;
		if (startsOver) this.#disk = [];
		for (const record of records) {
			this.#disk.push(weather.isEncoded ? codec.decode(codec.encode(record)) : record);
		}
	}
}
