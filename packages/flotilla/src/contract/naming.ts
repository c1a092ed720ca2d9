import { throwInvalidContract } from './invalid-contract.ts';

export const memberNameRule = 'camelCase of at most 40 characters, no built-in member';

/**
 * Whether an operation, event or error may have this name. Names become members of clients and
 * handlers, where a built-in member such as `toString` would be found by mistake.
 */
export function isMemberName(name: string): boolean {
	return /^[a-z][A-Za-z0-9]{0,39}$/.test(name) && !(name in Object.prototype);
}

/**
 * Rejects unknown keys. The compiler accepts them, because it infers the type from the contract.
 *
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`
 */
export function rejectUnknownKeys(place: string, given: object, known: readonly string[]): void {
	const unknown = Object.keys(given).find((key) => !known.includes(key));
	if (unknown === undefined) return;
	throwInvalidContract(`${place} has the unknown key '${unknown}'.`);
}
