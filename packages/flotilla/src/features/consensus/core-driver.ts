import type { Core, Effects, Envelope, Formats, Input } from '@flotilla/protocols';
import type { Clock, Timer } from '../../host/clock.ts';
import { sizeOf } from './bytes.ts';
import type { DiskLog } from './disk-log.ts';

interface DriverParts<M, R, In, Out> {
	readonly self: string;
	readonly core: Core<In | Input<M>, Out>;
	readonly formats: Formats<M, R>;
	readonly clock: Clock;
	/** Absent for a core that writes no records. */
	readonly log?: DiskLog;
	readonly send: (to: string, message: Uint8Array) => void;
	/** Carries out the effects besides records, messages and the timer. */
	readonly drained: (effects: Out) => void;
	/** The core or the disk has failed, and the driver has stopped. */
	readonly failed: (error: unknown) => void;
}

/**
 * Gives any core its clock, disk and network. The inputs of one turn share a drain, and the records that
 * come during one sync share the next.
 */
export class CoreDriver<M, R, In, Out extends Effects<M, R>> {
	/** The size of the records that wait for the disk. */
	backlogBytes = 0;
	readonly #parts: DriverParts<M, R, In, Out>;
	readonly #unwritten: Uint8Array[] = [];
	#startsOver = false;
	#recordCount = 0;
	#durableCount = 0;
	#held: { readonly after: number; readonly release: () => void }[] = [];
	#writing: Promise<void> | undefined;
	#wake: { readonly atMs: number; readonly timer: Timer } | undefined;
	#isDrainDue = false;
	#isStopped = false;

	constructor(parts: DriverParts<M, R, In, Out>) {
		this.#parts = parts;
	}

	step(input: In | Input<M>): void {
		if (this.#isStopped) return;
		const { core, clock } = this.#parts;
		try {
			core.step(clock.monotonicMs(), input);
		} catch (error) {
			this.fail(error);
		}
		if (this.#isDrainDue) return;
		this.#isDrainDue = true;
		clock.defer(() => this.#drain());
	}

	/** @throws {RangeError} The bytes are no message; the core has not seen them. */
	receive(from: string, bytes: Uint8Array): void {
		this.step({ kind: 'message', from, message: this.#parts.formats.messages.decode(bytes) });
	}

	/** Calls `release` once so many records are durable: by default, all that were drained. */
	afterSync(release: () => void, after: number = this.#recordCount): void {
		if (after <= this.#durableCount) release();
		else this.#held.push({ after, release });
	}

	fail(error: unknown): void {
		if (this.#isStopped) return;
		this.#stop();
		this.#parts.failed(error);
	}

	async close(): Promise<void> {
		this.#stop();
		await this.#writing;
		await this.#parts.log?.close();
	}

	#stop(): void {
		this.#isStopped = true;
		this.#held = [];
		this.#wake?.timer.cancel();
	}

	#drain(): void {
		this.#isDrainDue = false;
		if (this.#isStopped) return;
		try {
			const effects = this.#parts.core.drain();
			this.#record(effects);
			this.#wakeAt(effects.wakeAtMs);
			// Before the messages: one to itself would take the core beyond these effects.
			this.#parts.drained(effects);
			for (const envelope of effects.messages) {
				this.afterSync(() => this.#deliver(envelope), envelope.after);
			}
		} catch (error) {
			this.fail(error);
		}
	}

	#deliver({ to, message }: Envelope<M>): void {
		const { self, send, formats } = this.#parts;
		if (to === self) this.step({ kind: 'message', from: self, message });
		else if (!this.#isStopped) send(to, formats.messages.encode(message));
	}

	#record({ records, startsOver }: Out): void {
		const { log, formats } = this.#parts;
		if (log === undefined || records.length === 0) return;
		if (startsOver) {
			this.#takeUnwritten();
			this.#startsOver = true;
		}
		const encoded = records.map((record) => formats.records.encode(record));
		for (const bytes of encoded) this.#unwritten.push(bytes);
		this.backlogBytes += sizeOf(encoded);
		this.#recordCount += records.length;
		this.#writing ??= this.#write(log).catch((error) => this.fail(error));
	}

	#takeUnwritten(): readonly Uint8Array[] {
		this.backlogBytes = 0;
		this.#startsOver = false;
		return this.#unwritten.splice(0);
	}

	async #write(log: DiskLog): Promise<void> {
		do {
			const count = this.#recordCount;
			if (this.#startsOver) await log.startOver(this.#takeUnwritten());
			else await log.append(this.#takeUnwritten());
			this.#durableCount = count;
			for (const { release, after } of this.#held.splice(0)) this.afterSync(release, after);
		} while (this.#unwritten.length > 0 && !this.#isStopped);
		this.#writing = undefined;
	}

	/** Keeps an earlier timer: an early wake does no harm, and every heartbeat would move it. */
	#wakeAt(atMs: number): void {
		if (atMs >= (this.#wake?.atMs ?? Infinity)) return;
		const { clock } = this.#parts;
		this.#wake?.timer.cancel();
		const timer = clock.setTimer(Math.max(1, atMs - clock.monotonicMs()), () => {
			this.#wake = undefined;
			this.step({ kind: 'wake' });
		});
		this.#wake = { atMs, timer };
	}
}
