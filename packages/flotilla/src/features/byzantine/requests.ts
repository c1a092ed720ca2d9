import type { PbftCall } from '@flotilla/protocols';
import { textOf } from '../../transport/frame.ts';
import { utf8 } from '../consensus/bytes.ts';
import type { Outcome } from './executor.ts';
import { byzantineLimits } from './limits.ts';

/** A call that waits for the group. */
export interface Waiting {
	/** The JSON of a `MachineCall`, of at most `callBytes`. */
	readonly call: string;
	readonly onResult: (outcome: Outcome) => void;
}

interface RequestsParts {
	/** Differs between the processes of one member. */
	readonly nonce: string;
	/** f + 1. */
	readonly witnesses: number;
	readonly step: (call: PbftCall) => void;
}

/**
 * Packs calls into the requests of a PBFT client, which has one at a time. Their numbers must grow over
 * restarts, and are not stored: members respond to an old number with their last reply, which shows the next one.
 */
export class Requests {
	/** The calls that have not left. Delete one to withdraw it. */
	readonly queue: Set<Waiting> = new Set();
	readonly #parts: RequestsParts;
	readonly #repliedNumbers = new Map<string, number>();
	#inFlight: Waiting[] = [];
	#number = 0;

	constructor(parts: RequestsParts) {
		this.#parts = parts;
	}

	add(waiting: Waiting): void {
		this.queue.add(waiting);
		if (this.#inFlight.length === 0) this.#sendNext();
	}

	/** Notes the reply of one member. Liars alone cannot raise the number. */
	replied(member: string, number: number): void {
		this.#repliedNumbers.set(member, number);
		const numbers = [...this.#repliedNumbers.values()].sort((one, other) => other - one);
		const used = numbers[this.#parts.witnesses - 1] ?? 0;
		if (used <= this.#number) return;
		this.#number = used;
		this.#send();
	}

	/** Takes a result on which f + 1 members agree. */
	onResult({ number, result }: { readonly number: number; readonly result: Uint8Array }): void {
		if (number !== this.#number) return;
		const { nonce, outcomes } = JSON.parse(textOf(result));
		// Otherwise an earlier process of this member has used the number.
		if (nonce === this.#parts.nonce) {
			for (const [at, { onResult }] of this.#inFlight.splice(0).entries()) onResult(outcomes[at]);
			this.#sendNext();
		} else this.#send();
	}

	#sendNext(): void {
		let sizeBytes = 0;
		for (const waiting of this.queue.values().take(byzantineLimits.callsPerRequest)) {
			sizeBytes += utf8(waiting.call).length;
			if (sizeBytes > byzantineLimits.callBytes) break;
			this.queue.delete(waiting);
			this.#inFlight.push(waiting);
		}
		this.#send();
	}

	#send(): void {
		if (this.#inFlight.length === 0) return;
		const { nonce, step } = this.#parts;
		const operation = utf8(
			`{"nonce":"${nonce}","calls":[${this.#inFlight.map(({ call }) => call)}]}`,
		);
		step({ kind: 'call', number: ++this.#number, operation });
	}
}
