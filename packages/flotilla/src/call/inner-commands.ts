import { hex } from '../context/hex.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Cryptography } from '../host/cryptography.ts';
import { digestOf } from './input-digest.ts';
import { callLimits } from './limits.ts';
import { keyPrefixes } from './made-keys.ts';

/** The command whose handler calls others. */
interface CallingCommand {
	readonly address: string;
	readonly idempotencyKey: string;
	readonly input: unknown;
	/** Whether guests may send it: see `CallContext.takesGuests`. */
	readonly takesGuests: boolean;
	/** The saga for which it runs, as `trips/ID`. */
	readonly saga: string | undefined;
}

/** A command that the handler of another one calls without an explicit idempotency key. */
export interface InnerCommand {
	/** The operation that calls it. */
	readonly calledBy: string;
	readonly idempotencyKey: string;
	/** Set when too many calls of the handler have no result. */
	readonly rejection: FlotillaError | undefined;
	/** Reports that the call failed without a result: a call with the same input repeats it. */
	unresolved(): void;
}

/**
 * Gives the commands that a handler calls their idempotency keys. A key derives from the key of the calling
 * command, its input and the number of the call, so it is the same each time that the handler runs for that
 * command. The input separates callers who sent different commands under the same short key.
 */
export class InnerCommands {
	readonly #outer: CallingCommand;
	readonly #crypto: Cryptography;
	readonly #inputDigest: string;
	/** The number of calls so far, by operation. */
	readonly #counts = new Map<string, number>();
	/** The numbers of the calls without a result, by operation and input. */
	readonly #unresolved = new Map<string, number[]>();
	#unresolvedCount = 0;

	constructor(outer: CallingCommand, crypto: Cryptography) {
		this.#outer = outer;
		this.#crypto = crypto;
		this.#inputDigest = digestOf(outer.input, outer.idempotencyKey, crypto);
	}

	/** Numbers a call. One that repeats a call without a result gets its number, and so its key. */
	begin(address: string, input: unknown): InnerCommand {
		const number = this.#repeated(address, input) ?? this.#next(address);
		const { address: calledBy, idempotencyKey: outerKey, takesGuests, saga } = this.#outer;
		const text = JSON.stringify([calledBy, this.#inputDigest, address, number]);
		const key = this.#crypto.hmac(outerKey, text);
		const inner = takesGuests ? keyPrefixes.innerOfPublic : keyPrefixes.innerOfProtected;
		const prefix = outerKey.startsWith(keyPrefixes.step) ? keyPrefixes.step : inner;
		return {
			calledBy,
			idempotencyKey: `${prefix}${hex(key)}${saga === undefined ? '' : `@${saga}`}`,
			rejection: this.#isFull ? tooMany(calledBy, address) : undefined,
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
		return `${address} ${digestOf(input, this.#outer.idempotencyKey, this.#crypto)}`;
	}
}

function tooMany(calledBy: string, address: string): FlotillaError {
	const message = `${address} did not run: ${callLimits.failedNestedCommands} commands that ${calledBy} called have failed.`;
	return new FlotillaError('FLOTILLA_OVERLOADED', message);
}
