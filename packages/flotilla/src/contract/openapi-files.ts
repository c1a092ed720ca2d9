import type { Operation } from './compile-operations.ts';
import type { JsonSchema } from './schema.ts';

/** Generators of clients look for `format`, and OpenAPI 3.1 for `contentMediaType`. */
const bytes = { type: 'string', format: 'binary', contentMediaType: 'application/octet-stream' };

/** Describes the body of a command with files, as they are sent and not as its handler gets them. */
export function fileFormOf(
	{ files }: Operation,
	{ schema, required }: { readonly schema: JsonSchema; readonly required: boolean },
	adopt: (schema: JsonSchema) => JsonSchema,
): object {
	const properties = { ...(schema.properties as Record<string, JsonSchema>) };
	const encoding: Record<string, object> = {};
	for (const [name, { isList, maxBytes, types }] of files?.fields ?? []) {
		const { description } = properties[name] ?? {};
		const one = { ...bytes, maxLength: maxBytes };
		properties[name] = isList
			? { ...properties[name], items: one }
			: { ...one, ...(description !== undefined && { description }) };
		encoding[name] = { contentType: types?.join(', ') ?? '*/*' };
	}
	return {
		required,
		content: { 'multipart/form-data': { schema: adopt({ ...schema, properties }), encoding } },
	};
}

const text = (description: string) => ({ description, schema: { type: 'string' } });
const contentRange = {
	'Content-Range': text('The bytes of the response, and the size of the file.'),
};

export const fileResponse: {
	readonly headers: object;
	readonly description: string;
	readonly content: object;
} = {
	description: 'The file.',
	headers: { 'Content-Disposition': text('The name of the file (RFC 6266).') },
	content: { '*/*': { schema: bytes } },
};

export const rangeHeader: object = {
	name: 'Range',
	in: 'header',
	required: false,
	...text('One range of bytes, such as `bytes=0-1023`.'),
};

export const rangeResponses: object = {
	206: {
		...fileResponse,
		description: 'A range of the file.',
		headers: { ...fileResponse.headers, ...contentRange },
	},
	416: { description: 'The range begins after the end of the file.', headers: contentRange },
};
