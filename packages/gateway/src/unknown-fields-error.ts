import { FlotillaError } from 'flotilla';

/**
 * Rejects an input with fields that the contract does not know. An update may have removed them between two attempts of a
 * command, so it keeps the input, with which the retry can get its recorded response.
 */
export class UnknownFieldsError extends FlotillaError {
	/** Private, so that no log has it. */
	readonly #input: unknown;

	constructor(input: unknown, ...error: ConstructorParameters<typeof FlotillaError>) {
		super(...error);
		this.#input = input;
	}

	get input(): unknown {
		return this.#input;
	}
}
