import { malformed } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import { shortened } from './strict-json.ts';

/** The values of each key, in their order in the query. */
export type Query = ReadonlyMap<string, readonly string[]>;

const empty: Query = new Map();

/**
 * Parses a query string: `key=value` pairs joined by `&`, percent-encoded UTF-8, `+` for a space.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`: invalid percent-encoding or UTF-8, U+0000, or a key that could
 *   change a prototype. `FLOTILLA_URI_TOO_LONG`: more than `lengthMax` characters.
 */
export function parseQuery(text: string, lengthMax: number): Query {
	if (text === '') return empty;
	if (text.length > lengthMax) {
		throw new FlotillaError(
			'FLOTILLA_URI_TOO_LONG',
			`The query string has ${text.length} characters; the limit is ${lengthMax}.`,
		);
	}
	return parsePairs(text, 'The query');
}

/** Like `parseQuery`, without a limit. @param subject Its name in errors. */
export function parsePairs(text: string, subject: string): Query {
	const query = new Map<string, string[]>();
	for (const pair of text.split('&')) {
		if (pair === '') continue;
		const equals = pair.indexOf('=');
		const key = decode(equals < 0 ? pair : pair.slice(0, equals), subject);
		if (/^__proto__(?:$|[.[])|^constructor(?:\.|\[)prototype/.test(key)) {
			malformed(`${subject} has the key '${shortened(key)}', which is not allowed.`);
		}
		const value = equals < 0 ? '' : decode(pair.slice(equals + 1), subject);
		const values = query.get(key);
		if (values === undefined) query.set(key, [value]);
		else values.push(value);
	}
	return query;
}

function decode(text: string, subject: string): string {
	if (!/[%+\0]/.test(text)) return text;
	let decoded: string;
	try {
		decoded = decodeURIComponent(text.replaceAll('+', ' '));
	} catch {
		return malformed(`${subject} has invalid percent-encoding.`);
	}
	return decoded.includes('\0') ? malformed(`${subject} has U+0000.`) : decoded;
}
