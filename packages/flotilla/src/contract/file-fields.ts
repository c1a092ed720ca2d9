import type { JsonSchema } from './schema.ts';

/** The files that a field, or a signed URL, accepts. */
export interface FileRules {
	/** The largest size of one file: 1 to 50_000_000_000. */
	readonly maxBytes: number;
	/** The accepted media types, such as `application/pdf` or `image/*`. The sender declares the type. Default: all. */
	readonly types?: readonly string[] | undefined;
}

/** A field of an input that takes one file, or a list of them. */
export interface FileField extends FileRules {
	readonly isList: boolean;
	readonly maxFiles: number;
}

/** The files that an operation takes and returns. */
export interface OperationFiles {
	readonly fields: ReadonlyMap<string, FileField>;
	/** Present if the output is a `download()`. */
	readonly download: { readonly inline: boolean } | undefined;
}

/** Finds the marks that `file()` and `download()` leave in JSON Schemas. Returns `undefined` if there are none. */
export function filesOf(
	input: JsonSchema | undefined,
	output: JsonSchema | undefined,
): OperationFiles | undefined {
	const fields = new Map<string, FileField>();
	for (const [name, json] of Object.entries(
		(input?.properties ?? {}) as Record<string, JsonSchema>,
	)) {
		const isList = json.type === 'array';
		const rules = ((isList ? json.items : json) as JsonSchema | undefined)?.['x-file'] as FileRules;
		if (rules) fields.set(name, { ...rules, isList, maxFiles: isList ? Number(json.maxItems) : 1 });
	}
	const download = output?.['x-download'] as OperationFiles['download'];
	return fields.size > 0 || download ? { fields, download } : undefined;
}
