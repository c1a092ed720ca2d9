import type { Operation } from '../../document/api.ts';
import type { JsonObject } from '../../document/json.ts';
import { laidOut } from '../../document/json.ts';
import type { PreparedRequest } from './request.ts';

/** Quotes a word for any POSIX shell. */
function quoted(text: string): string {
	return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/**
 * Takes the bearer token from a variable, so that it is not in the shell history or on the screen.
 */
const TOKEN = '"authorization: Bearer $TOKEN"';

/** Formats a request as a curl command. */
export function curlLine(
	{ method, path, headers, body }: PreparedRequest,
	origin: string,
	{ withToken, isStream }: { readonly withToken: boolean; readonly isStream: boolean },
): string {
	const words = ['curl'];
	if (isStream) words.push('-N');
	const implied = body === undefined ? 'GET' : 'POST';
	if (method !== implied) words.push('-X', method);
	words.push(quoted(`${origin}${path}`));
	for (const [name, value] of Object.entries(headers))
		words.push('-H', quoted(`${name}: ${value}`));
	if (withToken) words.push('-H', TOKEN);
	if (body !== undefined) words.push('-d', quoted(laidOut(body, 0)));
	return words.join(' ');
}

/** Formats a call as a `flotilla call` command. */
export function flotillaLine(
	{ id, scopes }: Operation,
	input: JsonObject,
	{ headers }: PreparedRequest,
): string {
	const words = ['npx flotilla call', id];
	if (Object.keys(input).length > 0) words.push(quoted(JSON.stringify(input)));
	const key = headers['idempotency-key'];
	if (key !== undefined) words.push('--idempotency-key', quoted(key));
	if (scopes !== undefined) words.push('--token', '"$TOKEN"');
	return words.join(' ');
}
