import { throwInvalidContract } from './invalid-contract.ts';
import { type Schema, type WireSchema, wireSchema } from './schema.ts';

/** Compiles a schema of the operation or event at `address`, or rejects the contract. */
export function compileSchema(address: string, place: string, schema: Schema): WireSchema {
	try {
		return wireSchema(schema);
	} catch (cause) {
		const reason = cause instanceof Error ? cause.message : String(cause);
		return throwInvalidContract(
			`The schema '${place}' of ${address} has no JSON form: ${reason}.`,
			cause,
		);
	}
}
