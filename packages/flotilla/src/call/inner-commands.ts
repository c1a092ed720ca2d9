import { hex } from '../context/hex.ts';
import {
	addressInIds,
	derivedKey,
	innerOrigin,
	isOfStoredWork,
	type WorkOrigin,
} from '../context/identity.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Cryptography } from '../host/cryptography.ts';
import { digestOf } from './input-digest.ts';
import { callLimits } from './limits.ts';

/** The command whose handler calls others. */
interface CallingCommand {
	readonly address: string;
	readonly idempotencyKey: string;
	readonly origin: WorkOrigin;
	/** As its caller has sent it, in the version that the caller has. */
	readonly input: unknown;
	/** Whether guests may send it: see `CallContext.takesGuests`. */
	readonly takesGuests: boolean;
}

/** A command that the handler of another one calls without an explicit idempotency key. */
export interface InnerCommand {
	/** The operation that calls it. */
	readonly calledBy: string;
	readonly idempotencyKey: string;
	readonly origin: WorkOrigin;
	/** Set when too many calls of the handler have no result. */
	readonly rejection: FlotillaError | undefined;
	/** Reports that the call failed without a result: a call with the same input repeats it. */
	unresolved(): void;
}

/**
 * Gives the commands that a handler calls their idempotency keys. A key derives from the key of the calling
 * command, its input and the number of the call, so it is the same each time that the handler runs for that
 * command, in any major version. The input separates callers who sent different commands under the same short key. Below stored
 * work it does not count: the key is unique, and a retry may come from a caller that has moved to another version.
 */
export class InnerCommands {
	readonly #outer: CallingCommand;
	readonly #crypto: Cryptography;
	readonly #origin: WorkOrigin;
	readonly #inputDigest: string;
	/** The number of calls so far, by operation. */
	readonly #counts = new Map<string, number>();
	/** The numbers of the calls without a result, by operation and input. */
	readonly #unresolved = new Map<string, number[]>();
	#unresolvedCount = 0;

	constructor(outer: CallingCommand, crypto: Cryptography) {
		this.#outer = outer;
		this.#crypto = crypto;
		const { origin, takesGuests, input } = outer;
		this.#origin = innerOrigin(origin, takesGuests);
		const ignoresInput = isOfStoredWork(origin) && origin.hasVersionedIds === undefined;
		this.#inputDigest = ignoresInput ? '' : digestOf(input, outer, crypto);
	}

	/** Numbers a call. One that repeats a call without a result gets its number, and so its key. */
	begin(called: string, input: unknown): InnerCommand {
		const origin = this.#origin;
		const address = addressInIds(called, origin);
		const number = this.#repeated(address, input) ?? this.#next(address);
		const { address: calledBy, idempotencyKey: outerKey } = this.#outer;
		const parts = [addressInIds(calledBy, origin), this.#inputDigest, address, number];
		const key = hex(this.#crypto.hmac(outerKey, JSON.stringify(parts)));
		return {
			calledBy,
			idempotencyKey: derivedKey(key, origin),
			origin,
			rejection: this.#isFull ? tooMany(calledBy, called) : undefined,
			unresolved: () => this.#keep(address, input, number),
		};
	}

	/** Whether the handler has called a command. */
	get hasBegunAny(): boolean {
		return this.#counts.size > 0;
	}

	get #isFull(): boolean {
		return this.#unresolvedCount >= callLimits.failedNestedCommands;
	}

	#next(address: string): number {
		const number = this.#counts.get(address) ?? 0;
		this.#counts.set(address, number + 1);
		return number;
	}

	#repeated(address: string, input: unknown): number | undefined {
		if (this.#unresolvedCount === 0) return undefined;
		const number = this.#unresolved.get(this.#nameOf(address, input))?.shift();
		if (number !== undefined) this.#unresolvedCount--;
		return number;
	}

	#keep(address: string, input: unknown, number: number): void {
		if (this.#isFull) return;
		const name = this.#nameOf(address, input);
		const numbers = this.#unresolved.get(name) ?? [];
		this.#unresolved.set(
			name,
			[...numbers, number].sort((left, right) => left - right),
		);
		this.#unresolvedCount++;
	}

	#nameOf(address: string, input: unknown): string {
		return `${address} ${digestOf(input, this.#outer, this.#crypto)}`;
	}
}

function tooMany(calledBy: string, address: string): FlotillaError {
	const message = `${address} did not run: ${callLimits.failedNestedCommands} commands that ${calledBy} called have failed.`;
	return new FlotillaError('FLOTILLA_OVERLOADED', message);
}
