import { type TokenSource, tokenHeader } from 'flotilla/client';
import type { Operation } from '../../document/api.ts';
import type { JsonObject } from '../../document/json.ts';
import { laidOut } from '../../document/json.ts';
import type { PreparedRequest } from './request.ts';

/** Quotes a word for any POSIX shell. */
function quoted(text: string): string {
	return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** Takes the token from a variable, so that it is not in the shell history or on the screen. */
function tokenWord(source: TokenSource): string {
	return `"${tokenHeader(source, '').join(': ').replaceAll(/[$`]/g, '\\$&')}$TOKEN"`;
}

/** Formats a request as a curl command. */
export function curlLine(
	{ method, path, headers, body, usesCookie }: PreparedRequest,
	origin: string,
	{
		tokenSource,
		isStream,
	}: { readonly tokenSource: TokenSource | undefined; readonly isStream: boolean },
): string {
	const words = ['curl'];
	if (isStream) words.push('-N');
	const implied = body === undefined ? 'GET' : 'POST';
	if (method !== implied) words.push('-X', method);
	words.push(quoted(`${origin}${path}`));
	for (const [name, value] of Object.entries(headers))
		words.push('-H', quoted(`${name}: ${value}`));
	if (tokenSource !== undefined) words.push('-H', tokenWord(tokenSource));
	if (usesCookie) words.push('-b cookies.txt -c cookies.txt');
	if (body !== undefined) words.push('-d', quoted(laidOut(body, 0)));
	return words.join(' ');
}

/** Formats a call as a `flotilla call` command. */
export function flotillaLine(
	{ id, scopes }: Operation,
	input: JsonObject,
	{ origin, headers }: { readonly origin: string } & Pick<PreparedRequest, 'headers'>,
): string {
	const words = ['npx flotilla call', id];
	if (Object.keys(input).length > 0) words.push(quoted(JSON.stringify(input)));
	words.push('--url', quoted(origin));
	const key = headers['idempotency-key'];
	if (key !== undefined) words.push('--idempotency-key', quoted(key));
	if (scopes !== undefined) words.push('--token', '"$TOKEN"');
	return words.join(' ');
}
