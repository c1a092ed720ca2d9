import * as z from 'zod';
import type { FileRules } from '../contract/file-fields.ts';
import { acceptsType, checkFileRules } from '../contract/file-names.ts';
import type { Download, StoredFile, TextFile } from '../contract/file-values.ts';
import { rejectUnknownOptions } from '../errors/unknown-options.ts';
import { describeFiles } from './files.ts';

const shape = {
	name: z.string(),
	type: z.string(),
	sizeBytes: z.int().min(0),
	checksum: z.string(),
	'~object': z.string(),
};

/**
 * A field of a command's input that takes a file. A client passes a `File` or a `Blob`, and the handler gets a `StoredFile`
 * once all bytes are in the bucket of its service. The field may be optional, or a list with `max()`.
 *
 * @throws {TypeError} A rule is out of range.
 * @example
 * upload: { input: z.object({ title: z.string(), pdf: file({ maxBytes: 50e6, types: ['application/pdf'] }) }) }
 */
export function file(rules: FileRules): z.ZodType<StoredFile, Blob | TextFile | StoredFile> {
	rejectUnknownOptions('file()', rules, { maxBytes: true, types: true });
	checkFileRules(rules);
	const { maxBytes, types } = rules;
	const fields = {
		...shape,
		type: shape.type.refine((type) => acceptsType(rules, type), `Expected ${types?.join(' or ')}`),
		sizeBytes: shape.sizeBytes.max(maxBytes),
	};
	// Clients replace the other forms before a call is validated.
	return marked(z.object(fields)).meta({ 'x-file': { maxBytes, ...(types && { types }) } });
}

/**
 * The output of a query that returns a file. The handler returns a `StoredFile` of its bucket, and a client gets a `Download`.
 * Over HTTP the response is the file itself, with ranges.
 *
 * @param options.inline Lets browsers show raster images, audio, video, PDF and plain text. They save all other types. Default: `false`.
 */
export function download(
	options: { readonly inline?: boolean } = {},
): z.ZodType<Download, StoredFile> {
	rejectUnknownOptions('download()', options, { inline: true });
	// Clients replace the result after it is validated.
	return marked(z.object(shape)).meta({
		'x-download': { inline: options.inline === true },
	}) as never;
}

/** Every schema that zod derives from this one shares its definition. */
function marked<S extends z.ZodObject>(schema: S): S {
	Object.assign(schema._zod.def, { '~files': describeFiles });
	return schema;
}
