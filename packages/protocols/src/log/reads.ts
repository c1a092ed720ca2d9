import { list, text, type Variants, whole } from '../core/codec.ts';
import type { Of } from '../core/core.ts';
import type { Sender } from '../core/outbox.ts';
import { limits } from '../limits.ts';
import type { Local } from './local.ts';

/** An index that any leader confirmed after a read began is good for it, so these need no term. */
export type ReadMessage =
	| { readonly kind: 'read-index'; readonly ids: readonly string[] }
	| { readonly kind: 'read-at'; readonly ids: readonly string[]; readonly index: number };

export const readMessages: Variants<ReadMessage> = {
	'read-index': { ids: list(text) },
	'read-at': { ids: list(text), index: whole },
};

/** The reads that began at this member. It asks the leader for their index, also if it leads. */
export class Reads {
	readonly #local: Local;
	readonly #outbox: Sender<ReadMessage>;
	/** The deadline of each read, earliest first. */
	readonly #waiting = new Map<string, number>();
	#unsent: string[] = [];

	constructor(local: Local, outbox: Sender<ReadMessage>) {
		this.#local = local;
		this.#outbox = outbox;
	}

	get wakeAtMs(): number {
		return this.#waiting.size === 0 ? Infinity : (this.#waiting.values().next().value as number);
	}

	begin(id: string): void {
		const { results, nowMs, tuning } = this.#local;
		if (this.#waiting.size >= limits.waitingReads) {
			results.rejected.push({ id, reason: 'busy' });
			return;
		}
		this.#waiting.set(id, nowMs + tuning.electionMs);
		this.#unsent.push(id);
	}

	flush(): void {
		const { leader } = this.#local;
		if (leader === undefined || this.#unsent.length === 0) return;
		this.#outbox.send(leader, { kind: 'read-index', ids: this.#unsent });
		this.#unsent = [];
	}

	responded({ ids, index }: Of<ReadMessage, 'read-at'>): void {
		for (const id of ids) {
			if (this.#waiting.delete(id)) this.#local.results.readable.push({ id, index });
		}
	}

	expire(): void {
		for (const [id, deadlineMs] of this.#waiting) {
			if (deadlineMs > this.#local.nowMs) break;
			this.#waiting.delete(id);
			this.#local.results.rejected.push({ id, reason: 'no-quorum' });
		}
		this.#unsent = this.#unsent.filter((id) => this.#waiting.has(id));
	}
}
