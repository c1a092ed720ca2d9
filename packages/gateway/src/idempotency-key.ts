import { type Contract, FlotillaError } from 'flotilla';
import { definitionOf, type Operation } from 'flotilla/internal';

/** The header, in lower case, in which the clients of an operation send their key. An imported API may have its own. */
export function keyHeaderOf(contract: Contract, operation: Operation): string {
	return (
		definitionOf(contract, operation).deduplicatedBy?.header ?? 'idempotency-key'
	).toLowerCase();
}

/**
 * The key in an `Idempotency-Key` header: bare, or quoted as a structured field string (RFC 9651), as the
 * draft of that header requires.
 *
 * @param place Where the key was sent, for the message.
 * @throws {FlotillaError} `FLOTILLA_IDEMPOTENCY_KEY_INVALID`: it is not 1 to 255 printable ASCII characters,
 *   or begins like the keys that the platform makes.
 */
export function idempotencyKeyOf(
	header: string | undefined,
	place = 'Idempotency-Key header',
): string | undefined {
	if (header === undefined) return undefined;
	const quoted = /^"((?:[^"\\]|\\["\\])*)"$/.exec(header)?.[1];
	if (quoted === undefined && header.startsWith('"'))
		invalid(place, 'its closing quotation mark is missing');
	const key = quoted === undefined ? header : quoted.replaceAll(/\\(.)/g, '$1');
	if (!/^[\x20-\x7e]{1,255}$/.test(key))
		invalid(place, 'it must be 1 to 255 printable ASCII characters');
	if (key.startsWith('flotilla:'))
		invalid(place, "'flotilla:' begins the keys that the platform makes");
	return key;
}

function invalid(place: string, reason: string): never {
	throw new FlotillaError(
		'FLOTILLA_IDEMPOTENCY_KEY_INVALID',
		`The ${place} is invalid: ${reason}.`,
	);
}
