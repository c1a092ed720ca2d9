import type { Operation } from '../contract/compile-operations.ts';
import { copyJson } from '../contract/json-value.ts';
import { schemaVersionOf, type Upcast, upcast } from '../contract/upcast.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';

/** The input of a call as its caller has sent or stored it, which may be in another schema version than the callee's. */
export class SentInput {
	readonly input: unknown;
	readonly schemaVersion: number;

	constructor(input: unknown, schemaVersion: number) {
		this.input = input;
		this.schemaVersion = schemaVersion;
	}
}

/** Converts an input to the schema version of an operation, and leaves the original as it is. */
export function upcastInput(operation: Operation, { input, schemaVersion }: SentInput): Upcast {
	if (schemaVersion === schemaVersionOf(operation)) return { value: input };
	// An earlier version may have had no input.
	return upcast(operation, copyJson(input ?? {}), schemaVersion);
}

/** The error for an input that cannot be upcast. A newer one is retried: another instance may be updated already. */
export function upcastError(
	{ address }: Operation,
	{ problem, cause }: Exclude<Upcast, { readonly value: unknown }>,
): FlotillaError {
	const code = cause === 'newer' ? 'FLOTILLA_UNAVAILABLE' : 'FLOTILLA_INPUT_INVALID';
	const message = `${address} did not run: its input ${problem}.`;
	return new FlotillaError(code, message, { effect: 'none', details: { operation: address } });
}
