import type { Download } from './file-values.ts';
import type { WireSchema } from './schema.ts';
import { everyPart, partsOf } from './zod-schema.ts';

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
export interface OperationFiles<Operation> {
	readonly fields: ReadonlyMap<string, FileField>;
	/** Present if the output is a `download()`. */
	readonly download: { readonly inline: boolean } | undefined;
	/** For the client over HTTP: the body of a command with files. */
	readonly formOf?: (fields: object, operation: Operation) => FormData;
	/** For the client over HTTP: the result of a `download()`. */
	readonly decode?: (response: Response, operation: Operation) => Download;
	/** For the client over HTTP: replaces the timeout of the contract. */
	readonly timeoutMs?: number;
}

/** `file()` and `download()` keep it in their definition as `~files`, so that only a page with files bundles their code. */
export type DescribeFiles<Operation> = (
	input: WireSchema | undefined,
	output: WireSchema | undefined,
) => OperationFiles<Operation>;

/** Returns `undefined` for an operation without files. */
export function filesOf<Operation>(
	input: WireSchema | undefined,
	output: WireSchema | undefined,
): OperationFiles<Operation> | undefined {
	let describe: DescribeFiles<Operation> | undefined;
	for (const wire of [input, output]) {
		everyPart(wire?.schema ?? {}, (definition) => {
			describe ??= definition['~files'] as typeof describe;
			return partsOf(definition) ?? [];
		});
	}
	return describe?.(input, output);
}
