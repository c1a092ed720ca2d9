import { isUtf8 } from 'node:buffer';
import { type Bound, malformed, tooLarge, unsupported } from '@flotilla/http';
import { parsePairs, type Query } from './query-string.ts';
import { shortened } from './strict-json.ts';

/**
 * Parses the body of a form.
 *
 * @param type Its whole `Content-Type`.
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`; `FLOTILLA_CONTENT_TYPE_UNSUPPORTED`: it has a file.
 *   `FLOTILLA_BODY_TOO_LARGE`: it has too many fields.
 */
export async function parseForm(body: Buffer, type: string, entries: Bound): Promise<Query> {
	const isMultipart = /^multipart/i.test(type);
	const text = body.toString();
	// Before the parser, whose cost grows with the entries. The head of each part names its disposition.
	const separator = isMultipart ? /\ncontent-disposition/i : '&';
	if (text.split(separator, entries.max + 2).length > entries.max + Number(isMultipart))
		throw tooLarge(entries, 'fields');
	const encoded = isMultipart ? await urlEncoded(body, type) : text;
	if (!isUtf8(body)) malformed('The body is not UTF-8.');
	return parsePairs(encoded, 'The form');
}

/** Converts a multipart form, so that both kinds pass the same checks. */
async function urlEncoded(body: Buffer, type: string): Promise<string> {
	const form = await new Response(body, { headers: { 'content-type': type } })
		.formData()
		.catch(() => malformed('The body is not a valid multipart form.'));
	const pairs = new URLSearchParams();
	for (const [name, value] of form) {
		if (typeof value !== 'string')
			unsupported(`The field '${shortened(name)}' of the form is a file.`);
		pairs.append(name, value);
	}
	return pairs.toString();
}
