import type { TokenSource } from 'flotilla/client';
import { dereference, type Json, type JsonObject, textOf } from './json.ts';

/** The members of the gateway's OpenAPI document that its readers need. */
type GatewayDocument = JsonObject & {
	readonly info: Described & { readonly title: string; readonly version: string };
	readonly tags: readonly (Described & { readonly name: string })[];
	readonly paths: { readonly [path: string]: { readonly [method: string]: GatewayOperation } };
	readonly components?: { readonly securitySchemes?: { readonly [name: string]: SecurityScheme } };
	/** The path of GraphQL. */
	readonly 'x-graphql'?: string;
};

type Described = { readonly description?: string };

type SecurityScheme =
	| { readonly type: 'http'; readonly scheme: string }
	| {
			readonly type: 'apiKey';
			readonly in: 'header' | 'cookie';
			readonly name: string;
			readonly 'x-scheme'?: string;
	  };

type GatewayOperation = {
	readonly 'x-kind'?: Operation['kind'];
	readonly operationId: string;
	readonly tags: readonly string[];
	readonly summary: string;
	readonly security: readonly { readonly [scheme: string]: readonly string[] }[];
	readonly parameters: readonly (Described & {
		readonly name: string;
		readonly in: Parameter['place'] | 'cookie';
		readonly required: boolean;
		readonly schema: Json;
		readonly example?: Json;
		readonly 'x-field'?: string;
	})[];
	readonly requestBody?: {
		readonly required: boolean;
		readonly content: Content;
		readonly 'x-field'?: string;
	};
	readonly responses: {
		readonly [status: string]: {
			readonly description: string;
			readonly headers?: JsonObject;
			readonly content?: Content;
		};
	};
};

/** One schema, by its media type. */
type Content = { readonly [mediaType: string]: { readonly schema: Json } };

/** The API of a gateway. */
export interface Api {
	readonly title: string;
	readonly version: string;
	readonly description: string;
	readonly tags: readonly Tag[];
	/** The path of GraphQL, where the gateway serves it; empty elsewhere. */
	readonly graphql: string;
	/** Where a token goes. The gateway reads each of its sources for every request. */
	readonly tokenSource: TokenSource;
	/** The whole document, to resolve references. */
	readonly document: JsonObject;
}

export interface Tag {
	readonly name: string;
	readonly description: string;
	readonly operations: readonly Operation[];
}

export interface Operation {
	/** `orders.place` */
	readonly id: string;
	readonly kind: 'query' | 'command';
	readonly method: string;
	readonly path: string;
	readonly summary: string;
	/** The scopes that a caller needs; `undefined` for public operations. */
	readonly scopes: readonly string[] | undefined;
	/** Whether it reads or sets a cookie. */
	readonly usesCookie: boolean;
	readonly parameters: readonly Parameter[];
	readonly body: Body | undefined;
	readonly responses: readonly PossibleResponse[];
}

export interface Parameter {
	readonly name: string;
	readonly place: 'path' | 'query' | 'header';
	readonly isRequired: boolean;
	readonly description: string;
	readonly schema: Json;
	readonly example: Json | undefined;
	/** The field of the input that a header carries, or a query parameter with another name. */
	readonly field: string | undefined;
	/** The only value of a header that carries no field, such as the version of the API. */
	readonly constant?: string | undefined;
}

/** A JSON body. */
export interface Body {
	readonly isRequired: boolean;
	readonly schema: Json;
	/** The field of the input whose value it is. By default it has the remaining fields. */
	readonly field?: string | undefined;
}

export interface PossibleResponse {
	readonly status: string;
	readonly description: string;
	readonly headers: readonly { readonly name: string; readonly description: string }[];
	readonly mediaType: string | undefined;
	readonly schema: Json | undefined;
}

/** @throws {Error} The server behind the address is no gateway. */
export function readApi(json: JsonObject): Api {
	if (typeof json.openapi !== 'string') throw new Error('This is not an OpenAPI 3 document.');
	const document = json as GatewayDocument;
	const { title, version, description = '' } = document.info;
	const operations = Object.entries(document.paths).flatMap(([path, methods]) =>
		Object.entries(methods).map(([method, operation]) => ({
			tag: operation.tags[0],
			...readOperation(method, path, operation, document),
		})),
	);
	const tags = document.tags.map(({ name, description: about = '' }) => ({
		name,
		description: about,
		operations: operations.filter(({ tag }) => tag === name),
	}));
	return {
		title,
		version,
		description,
		document,
		tags: tags.filter((tag) => tag.operations.length > 0),
		graphql: document['x-graphql'] ?? '',
		tokenSource: tokenSourceOf(document),
	};
}

/** Prefers a header, because scripts cannot send a cookie of their choice. */
function tokenSourceOf({ components }: GatewayDocument): TokenSource {
	const sources = Object.values(components?.securitySchemes ?? {}).map((one): TokenSource => {
		if (one.type === 'http') return { scheme: one.scheme === 'basic' ? 'Basic' : 'Bearer' };
		if (one.in === 'cookie') return { cookie: one.name };
		return { header: one.name, ...(one['x-scheme'] && { scheme: one['x-scheme'] }) };
	});
	return sources.find(({ cookie }) => cookie === undefined) ?? sources[0] ?? { scheme: 'Bearer' };
}

function readOperation(
	method: string,
	path: string,
	{
		operationId,
		summary,
		security,
		parameters,
		requestBody,
		responses,
		'x-kind': kind,
	}: GatewayOperation,
	document: JsonObject,
): Operation {
	const [way] = security;
	return {
		id: operationId,
		kind: kind ?? (method === 'get' ? 'query' : 'command'),
		method: method.toUpperCase(),
		path,
		summary,
		scopes: way && Object.values(way).flat(),
		usesCookie:
			parameters.some((one) => one.in === 'cookie') ||
			Object.values(responses).some(({ headers = {} }) =>
				Object.keys(headers).some((name) => /^set-cookie$/i.test(name)),
			),
		parameters: parameters.flatMap(({ in: place, required, description = '', ...parameter }) =>
			// Browsers send cookies by themselves.
			place === 'cookie'
				? []
				: {
						place,
						description,
						isRequired: required,
						field: parameter['x-field'],
						constant:
							(place === 'header' &&
								!parameter['x-field'] &&
								textOf(dereference(parameter.schema, document).const)) ||
							undefined,
						name: parameter.name,
						schema: parameter.schema,
						example: parameter.example,
					},
		),
		body: requestBody && {
			isRequired: requestBody.required,
			...(requestBody['x-field'] && { field: requestBody['x-field'] }),
			schema: Object.values(requestBody.content)[0]?.schema ?? {},
		},
		responses: Object.entries(responses).map(([status, { description, headers, content = {} }]) => {
			const [[mediaType, described] = []] = Object.entries(content);
			return {
				status,
				description,
				mediaType,
				schema: described?.schema,
				headers: Object.entries(headers ?? {}).map(([name, header]) => ({
					name,
					description: textOf(dereference(header, document).description),
				})),
			};
		}),
	};
}

/** Keeps the operations whose names, paths or texts contain every word. */
export function searched(tags: readonly Tag[], text: string): readonly Tag[] {
	const words = text.toLowerCase().split(/\s+/).filter(Boolean);
	if (words.length === 0) return tags;
	const fits = ({ id, method, path, summary }: Operation): boolean => {
		const all = `${id} ${method} ${path} ${summary}`.toLowerCase();
		return words.every((word) => all.includes(word));
	};
	return tags
		.map((tag) => ({ ...tag, operations: tag.operations.filter(fits) }))
		.filter(({ operations }) => operations.length > 0);
}
