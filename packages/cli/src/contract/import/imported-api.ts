import type { CommandDefinition, ContractDefinition } from 'flotilla';
import type { Definitions, SchemaNode } from './schemas/schema-node.ts';

/** The result of reading a file, in either format: contracts whose schemas are JSON Schemas. */
export interface ImportedApi {
	readonly contracts: readonly ImportedContract[];
	readonly definitions: Definitions;
}

export interface ImportedContract {
	readonly name: string;
	readonly settings: Pick<ContractDefinition, 'version' | 'description' | 'http' | 'grpc'>;
	readonly operations: readonly ImportedOperation[];
}

export interface ImportedOperation {
	readonly name: string;
	readonly kind: 'query' | 'command';
	readonly input?: SchemaNode | undefined;
	readonly output?: SchemaNode | undefined;
	readonly isStreaming: boolean;
	/** By code; `statuses` for those of gRPC. */
	readonly errors: ImportedErrors | 'statuses';
	/** The keys of its definition that are plain data. */
	readonly settings: { readonly [Key in SettingKey]?: CommandDefinition[Key] | undefined };
}

type SettingKey =
	| 'description'
	| 'http'
	| 'grpc'
	| 'auth'
	| 'timeoutMs'
	| 'secret'
	| 'idempotent'
	| 'deduplicatedBy';

export type ImportedErrors = Readonly<
	Record<string, { readonly status: number; readonly data: SchemaNode }>
>;

/** The schemas of the input, the output and the errors. */
export function schemasOf({ input, output, errors }: ImportedOperation): readonly SchemaNode[] {
	const ofErrors = errors === 'statuses' ? [] : Object.values(errors).map(({ data }) => data);
	return [input, output, ...ofErrors].filter((one) => one !== undefined);
}

/** Converts each schema of an operation. */
export function withSchemas(
	operation: ImportedOperation,
	convert: (schema: SchemaNode, place: string) => SchemaNode,
): ImportedOperation {
	const { name, input, output, errors } = operation;
	const converted = (all: ImportedErrors): ImportedErrors =>
		Object.fromEntries(
			Object.entries(all).map(([code, { status, data }]) => [
				code,
				{ status, data: convert(data, `${name}.errors.${code}`) },
			]),
		);
	return {
		...operation,
		input: input && convert(input, `${name}.input`),
		output: output && convert(output, `${name}.output`),
		errors: errors === 'statuses' ? errors : converted(errors),
	};
}
