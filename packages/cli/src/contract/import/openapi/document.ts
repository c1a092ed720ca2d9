import { UsageError } from '@flotilla/server/cli';
import { type JsonSchema, resolveReference } from 'flotilla/internal';
import type { Notes } from '../notes.ts';
import type { SchemaReader } from '../schemas/schema-reader.ts';
import { bundleFiles } from './bundle-files.ts';

type ByName<T> = Readonly<Record<string, T>>;

/** The parts of OpenAPI 3 that the importer reads. Most may also be references. */
export interface OpenApi {
	readonly openapi?: unknown;
	readonly swagger?: unknown;
	readonly info?: { readonly title?: string; readonly description?: string };
	readonly servers?: readonly Server[];
	readonly security?: Security;
	readonly tags?: readonly {
		readonly name: string;
		readonly description?: string;
		readonly 'x-flotilla'?: unknown;
	}[];
	readonly paths?: ByName<PathItem>;
	readonly webhooks?: ByName<unknown>;
	readonly components?: { readonly securitySchemes?: ByName<SecurityScheme> };
}

export interface Server {
	readonly url: string;
	readonly variables?: ByName<{ readonly default: string }>;
}

export type Security = readonly ByName<readonly string[]>[];

export interface SecurityScheme {
	readonly type: string;
	readonly scheme?: string;
	readonly in?: string;
	readonly name?: string;
	readonly 'x-scheme'?: string;
}

export interface PathItem extends Pick<OperationObject, 'parameters' | 'servers'> {
	readonly additionalOperations?: ByName<OperationObject>;
}

export interface OperationObject {
	readonly operationId?: string;
	readonly summary?: string;
	readonly description?: string;
	readonly tags?: readonly string[];
	readonly deprecated?: boolean;
	readonly servers?: readonly Server[] | undefined;
	readonly security?: Security;
	readonly parameters?: readonly Parameter[];
	readonly requestBody?: { readonly required?: boolean; readonly content?: Content };
	readonly responses?: ByName<ResponseObject>;
	readonly callbacks?: ByName<unknown>;
	readonly 'x-kind'?: 'query' | 'command';
	readonly 'x-flotilla'?: unknown;
}

export interface Parameter {
	readonly name: string;
	readonly in: string;
	readonly description?: string;
	readonly required?: boolean;
	readonly style?: string;
	readonly explode?: boolean;
	readonly schema?: JsonSchema;
	readonly content?: Content;
	readonly 'x-field'?: string;
}

export interface ResponseObject {
	readonly content?: Content;
	readonly headers?: ByName<Omit<Parameter, 'name' | 'in'>>;
	readonly links?: ByName<unknown>;
}

export type Content = ByName<{
	readonly schema?: JsonSchema;
	readonly encoding?: ByName<Pick<Parameter, 'style' | 'explode'> | null>;
} | null>;

/** An operation with the parameters of its path item, and their references resolved. */
export interface Route extends OperationObject {
	/** `GET` */
	readonly method: string;
	readonly path: string;
	/** Its name in notes. */
	readonly place: string;
	readonly parameters: readonly Parameter[];
}

/** A document that is being read. */
export interface Source {
	readonly document: OpenApi;
	readonly schemas: SchemaReader;
	readonly notes: Notes;
	/** Whether operations differ in their security schemes. */
	readonly hasKindsOfCallers: boolean;
	/** All of the document, also those that are not imported. */
	readonly routes: readonly Route[];
}

/**
 * Parses JSON or YAML, and includes the files to which it refers. It fetches no URL.
 *
 * @throws {UsageError} It cannot be parsed, a reference leads nowhere or too far, or it is not OpenAPI 3.
 */
export async function loadDocument(
	file: string,
	includes: readonly string[],
	notes: Notes,
): Promise<OpenApi> {
	const document = (await bundleFiles(file, includes, notes)) as OpenApi;
	if (String(document.openapi).startsWith('3')) return document;
	const hint =
		document.swagger === undefined
			? ''
			: ' Convert it from Swagger 2 first, for example with swagger2openapi.';
	throw new UsageError(`${file} is neither a .proto file nor an OpenAPI 3 document.${hint}`);
}

/** Follows the references of a parameter, a response or the like. */
export function resolved<T>(document: OpenApi, given: T): T {
	const chain = new Set<unknown>([given]);
	for (const one of chain) {
		const reference = (one as JsonSchema | undefined)?.$ref;
		if (typeof reference !== 'string') return one as T;
		chain.add(resolveReference(reference, document as JsonSchema));
	}
	throw new UsageError(
		`The reference ${(given as JsonSchema).$ref} leads to itself. Nothing was written.`,
	);
}

export function routesOf(document: OpenApi): readonly Route[] {
	const paths = Object.entries(document.paths ?? {}).filter(([path]) => !path.startsWith('x-'));
	return paths.flatMap(([path, given]) => {
		const item = resolved(document, given);
		const standard = Object.entries(item).filter(([key]) =>
			/^(?:get|put|post|delete|patch|options|head|trace|query)$/.test(key),
		);
		const operations: [string, OperationObject][] = [
			...standard,
			...Object.entries(item.additionalOperations ?? {}),
		];
		return operations.map(([key, operation]) => {
			const method = key.toUpperCase();
			const all = [...(item.parameters ?? []), ...(operation.parameters ?? [])].map((one) =>
				resolved(document, one),
			);
			const parameters = [...new Map(all.map((one) => [`${one.in} ${one.name}`, one])).values()];
			return {
				servers: item.servers,
				...operation,
				method,
				path,
				parameters,
				place: String(operation.operationId ?? `${method} ${path}`),
			};
		});
	});
}

/** The media type of JSON among those of a body. */
export function jsonTypeIn(content: Content): string | undefined {
	const types = Object.keys(content);
	return (
		types.find((type) => /^application\/json\s*(?:;|$)/.test(type)) ??
		types.find((type) => /[/+]json\s*(?:;|$)|^\*\/\*$/.test(type))
	);
}
