import type { Effects, Envelope, Member } from './core.ts';

/** Collects records and messages, and ties each message to the records that it vouches for. */
export class Outbox<M, R> {
	#records: R[] = [];
	#messages: Envelope<M>[] = [];
	#startsOver = false;
	#written = 0;

	write(record: R): void {
		this.#records.push(record);
		this.#written++;
	}

	/** Replaces all records by `records`, which must hold the whole durable state. */
	startOver(records: readonly R[]): void {
		// Records that were not drained are dropped, so their messages wait for the new ones.
		const drained = this.#written - this.#records.length;
		this.#written = drained + records.length;
		this.#messages = this.#messages.map((envelope) =>
			envelope.after > drained ? { ...envelope, after: this.#written } : envelope,
		);
		this.#records = [...records];
		this.#startsOver = true;
	}

	/** Sends a message that promises nothing about this member's disk. */
	send(to: Member, message: M): void {
		this.#messages.push({ to, message, after: 0 });
	}

	/** Sends a message once all records written so far are durable. */
	sendAfterSync(to: Member, message: M): void {
		this.#messages.push({ to, message, after: this.#written });
	}

	drain(wakeAtMs: number): Effects<M, R> {
		const records = this.#records;
		const effects = { records, startsOver: this.#startsOver, messages: this.#messages, wakeAtMs };
		this.#records = [];
		this.#messages = [];
		this.#startsOver = false;
		return effects;
	}
}

/** The part of an outbox that sends at once. */
export type Sender<M> = Pick<Outbox<M, never>, 'send'>;
