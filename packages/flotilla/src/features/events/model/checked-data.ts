import type { WireSchema } from '../../../contract/schema.ts';

/** The key of `CheckedData` in an event. JSON omits a symbol, so the value never leaves the process. */
export const checkedData: unique symbol = Symbol.for('flotilla.checkedData');

/** An event in the process that has emitted it. One with personal fields has no value, because they may be erased. */
export interface WithCheckedData {
	readonly [checkedData]?: CheckedData | undefined;
}

/**
 * The value that an emitter has validated, which shares no object with the value that it was given. The first reader
 * with the same schema takes it instead of parsing and validating the JSON. It may change the value, so no other reader
 * and no retry gets it.
 */
export class CheckedData {
	readonly #schema: WireSchema['schema'];
	readonly #json: string;
	#value: unknown;

	constructor({ schema }: WireSchema, json: string, value: unknown) {
		this.#schema = schema;
		this.#json = json;
		this.#value = value;
	}

	/** Returns `undefined` if the value was taken before, or if the schema or the data of the event is another one. */
	take({ schema }: WireSchema, json: string): unknown {
		if (schema !== this.#schema || json !== this.#json) return undefined;
		const value = this.#value;
		this.#value = undefined;
		return value;
	}
}
