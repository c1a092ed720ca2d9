import type { FilePart } from 'ai';
import { isFlotillaError } from 'flotilla';
import type { Bucket } from 'flotilla/bucket';
import type { StoredFile } from 'flotilla/files';
import { finalError } from './journaled-step.ts';
import type { Params } from './provider-types.ts';

/**
 * Returns a part of a user's message that refers to a stored file. A `durableModel` with the option `bucket` reads the bytes
 * inside the step of each request, so neither the journal nor a replay needs them.
 *
 * @example
 * messages: [{ role: 'user', content: [{ type: 'text', text: 'Summarise this.' }, filePart(file)] }]
 */
export function filePart(file: StoredFile): FilePart {
	const data = { type: 'reference', reference: { flotilla: JSON.stringify(file) } } as const;
	return { type: 'file', mediaType: file.type, filename: file.name, data };
}

/** Replaces the references of `filePart` with their bytes. */
export function withFiles(
	prompt: Params['prompt'],
	bucket: Pick<Bucket, 'open'> | undefined,
): Promise<Params['prompt']> {
	return Array.fromAsync(prompt, async (message) => {
		if (message.role !== 'user') return message;
		const content = await Array.fromAsync(message.content, async (part) => {
			if (part.type !== 'file' || part.data.type !== 'reference') return part;
			const { flotilla } = part.data.reference;
			if (flotilla === undefined) return part;
			const data = await bytesOf(JSON.parse(flotilla), bucket);
			return { ...part, data: { type: 'data', data } as const };
		});
		return { ...message, content };
	});
}

async function bytesOf(
	file: StoredFile,
	bucket: Pick<Bucket, 'open'> | undefined,
): Promise<Uint8Array> {
	const subject = 'The request to the model was not sent';
	if (bucket === undefined) {
		const cause = new TypeError('`filePart` needs the option `bucket` of `durableModel`.');
		throw finalError('FLOTILLA_INPUT_INVALID', subject, cause);
	}
	try {
		return await new Response(bucket.open(file)).bytes();
	} catch (error) {
		if (!isFlotillaError(error, 'FLOTILLA_FILE_GONE')) throw error;
		throw finalError('FLOTILLA_FILE_GONE', subject, error);
	}
}
