import type { Core, Effects, Envelope, Formats, Input, Member } from './core.ts';

export interface Sent<M> {
	readonly from: Member;
	readonly to: Member;
	readonly message: M;
}

export type Filter<M> = (sent: Sent<M>) => boolean;

/** Lets messages pass between the members whose one-letter names are in `names`. */
export function among(names: string): Filter<unknown> {
	return ({ from, to }) => names.includes(from) && names.includes(to);
}

interface Actor<M, R, C, Out> {
	readonly core: C;
	/** All effects since its start. The first `syncedCount` are durable. */
	readonly effects: Out[];
	syncedCount: number;
	disk: readonly R[];
	held: Envelope<M>[];
}

/** Cores under a schedule that is written by hand: no message arrives and no timer fires unasked. */
export class Stage<M, R, In, Out extends Effects<M, R>, C extends Core<In | Input<M>, Out>> {
	nowMs = 0;
	inFlight: Sent<M>[] = [];
	readonly delivered: Sent<M>[] = [];
	readonly #actors = new Map<Member, Actor<M, R, C, Out>>();
	readonly #stalled = new Set<Member>();
	readonly #formats: Formats<M, R>;
	readonly #create: (self: Member, records: readonly R[], nowMs: number) => C;

	constructor(
		formats: Formats<M, R>,
		create: (self: Member, records: readonly R[], nowMs: number) => C,
	) {
		this.#formats = formats;
		this.#create = create;
	}

	/** Returns a member, which starts at its first use. */
	of(name: Member): Actor<M, R, C, Out> {
		return this.#actors.get(name) ?? this.restart(name);
	}

	/** Loses all unsynced records of a member, and the messages that waited for them. */
	restart(name: Member): Actor<M, R, C, Out> {
		const { encode, decode } = this.#formats.records;
		const disk = (this.#actors.get(name)?.disk ?? []).map((record) => decode(encode(record)));
		const core = this.#create(name, disk, this.nowMs);
		const actor = { core, disk, effects: [], syncedCount: 0, held: [] };
		this.#actors.set(name, actor);
		this.#stalled.delete(name);
		this.step(name);
		return actor;
	}

	/** Gives a member the inputs of one turn. */
	step(name: Member, ...inputs: readonly (In | Input<M>)[]): Out {
		const actor = this.of(name);
		for (const input of inputs) actor.core.step(this.nowMs, input);
		const effects = actor.core.drain();
		actor.effects.push(effects);
		actor.held.push(...effects.messages);
		if (this.#stalled.has(name)) this.#release(name);
		else this.sync(name);
		return effects;
	}

	wake(names: string, afterMs: number): void {
		for (const name of names) this.of(name);
		this.nowMs += afterMs;
		for (const name of names) this.step(name, { kind: 'wake' });
	}

	/** Stops a member's disk until `sync` or `restart`. */
	stall(name: Member): void {
		this.of(name);
		this.#stalled.add(name);
	}

	sync(name: Member): void {
		const actor = this.of(name);
		for (const { records, startsOver } of actor.effects.slice(actor.syncedCount)) {
			actor.disk = startsOver ? records : [...actor.disk, ...records];
		}
		actor.syncedCount = actor.effects.length;
		this.#stalled.delete(name);
		this.#release(name);
	}

	/** Delivers the messages that pass, and their replies. Removes and returns the others. */
	deliver(passes: Filter<M> = () => true): Sent<M>[] {
		const { encode, decode } = this.#formats.messages;
		const lost: Sent<M>[] = [];
		for (let sent = this.inFlight.shift(); sent; sent = this.inFlight.shift()) {
			const { from, to, message } = sent;
			if (from === to || passes(sent)) {
				if (this.delivered.push(sent) > 100_000) throw new Error('The messages never end.');
				this.step(to, { kind: 'message', from, message: decode(encode(message)) });
			} else lost.push(sent);
		}
		return lost;
	}

	#release(from: Member): void {
		const actor = this.of(from);
		const synced = actor.effects.slice(0, actor.syncedCount);
		const durable = synced.reduce((sum, { records }) => sum + records.length, 0);
		for (const envelope of actor.held.splice(0)) {
			if (envelope.after > durable) actor.held.push(envelope);
			else this.inFlight.push({ from, to: envelope.to, message: envelope.message });
		}
	}
}
