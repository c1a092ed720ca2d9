import { type Bound, malformed, tooLarge } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import { missingPeer } from '../rejections.ts';
import type { UploadBody } from './upload-body.ts';

export type MultipartParser = typeof import('@fastify/busboy').Busboy;

/** A part of a form. Read all of its content before the next part. */
export interface FormPart {
	readonly field: string;
	/** `undefined` for a text field. */
	readonly fileName: string | undefined;
	readonly type: string;
	readonly content: AsyncIterable<Buffer>;
	/** Whether it has no bytes. */
	isEmpty(): Promise<boolean>;
}

const PART_HEAD_BYTES_MAX = 8_192;

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the parser is not installed. */
export async function loadMultipartParser(address: string): Promise<MultipartParser> {
	const explain = missingPeer(`the file of ${address}`, '@fastify/busboy');
	return (await import('@fastify/busboy').catch(explain)).Busboy;
}

/**
 * Reads a multipart body (RFC 7578). The parser gets a chunk only when the reader has used up the one before.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`, and what the body throws.
 */
export async function* formParts(
	Parser: MultipartParser,
	body: UploadBody,
	{ contentType, entries }: { readonly contentType: string; readonly entries: Bound },
): AsyncGenerator<FormPart> {
	const parser = openParser(Parser, contentType, entries);
	const parts: FormPart[] = [];
	let hasFinished = false;
	const fail = (): void =>
		body.fail(
			new FlotillaError('FLOTILLA_REQUEST_MALFORMED', 'The body is not a complete multipart form.'),
		);
	const feed = async (): Promise<void> => {
		const chunk = await body.next();
		let isTaken = false;
		if (chunk === undefined) parser.end();
		else {
			parser.write(chunk, () => {
				isTaken = true;
				body.wake();
			});
		}
		await body.until(() => isTaken || hasFinished);
	};
	parser.on('error', fail);
	parser.on('partsLimit', () => body.fail(tooLarge(entries, 'fields')));
	parser.on('finish', () => {
		hasFinished = true;
		body.wake();
	});
	parser.on('file', (field, stream, fileName, _encoding, type) => {
		const chunks: Buffer[] = [];
		stream.on('error', fail).on('data', (chunk: Buffer) => chunks.push(chunk));
		const isEmpty = async (): Promise<boolean> => {
			while (chunks.length === 0 && !stream.readableEnded && !hasFinished) await feed();
			// The parser ends a truncated part like a whole one, after its error.
			await body.until(() => true);
			return chunks.length === 0;
		};
		async function* content(): AsyncGenerator<Buffer> {
			while (!(await isEmpty())) yield* chunks.splice(0);
		}
		parts.push({ field: field ?? '', fileName, type, content: content(), isEmpty });
	});
	while (parts.length > 0 || !hasFinished) {
		const part = parts.shift();
		if (part === undefined) await feed();
		else yield part;
	}
	for await (const _epilogue of body);
}

function openParser(Parser: MultipartParser, contentType: string, entries: Bound) {
	try {
		return new Parser({
			headers: { 'content-type': contentType },
			// Text fields too, which the parser would decode without a check.
			isPartAFile: () => true,
			limits: { parts: entries.max, headerSize: PART_HEAD_BYTES_MAX },
		});
	} catch {
		return malformed('The Content-Type of the form has no valid boundary.');
	}
}
