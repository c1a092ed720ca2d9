import type { Operation } from './compile-operations.ts';
import { placeOf } from './http-places.ts';
import type { WireSchema } from './schema.ts';

/** Lists the places of `file()` and `download()` in which no bytes could travel. */
export function* fileProblems(operation: Operation): Iterable<string> {
	const { input, output, files, kind, streaming, http } = operation;
	const fields = files?.fields ?? new Map<string, never>();
	if (marksIn(input) > fields.size)
		yield 'a file() must be a field of the input object itself. It may be optional or a list, but not nullable or nested';
	if (marksIn(output) > Number(files?.download !== undefined))
		yield 'an output with a file must be download() as a whole. To describe a file, return its name, type and size';
	if (fields.size > 0 && kind !== 'command') yield 'only a command can take a file';
	for (const [name, { maxFiles }] of fields) {
		if (!(maxFiles >= 1)) yield `its list of files '${name}' needs a max()`;
		if (http && placeOf(http, name) !== 'body') yield `its file '${name}' must be in the body`;
	}
	if (files?.download === undefined) return;
	if (kind !== 'query' || streaming) yield 'only a query without stream() can return a download()';
	const isBound = http?.responseHeaderNames.size || http?.responseBodyField || http?.versionField;
	if (http && (http.status !== 200 || isBound))
		yield 'a download() decides its status, its headers and its body itself';
}

function marksIn(schema: WireSchema | undefined): number {
	return (
		JSON.stringify(schema?.json ?? {}).match(/"x-(?:file":\{"maxBytes|download":\{"inline)"/g)
			?.length ?? 0
	);
}
