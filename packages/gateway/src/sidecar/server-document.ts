import type { Contract, Service } from 'flotilla';
import {
	type DocumentOptions,
	definitionOf,
	type HttpOperation,
	type Operation,
	openApiDocument,
} from 'flotilla/internal';
import {
	Components,
	cloudEventType,
	type EventType,
	withoutFields,
} from 'flotilla/internal/connectors';
import type { SidecarService } from './options.ts';

type Members<T = object> = Readonly<Record<string, T>>;

/** The parts of a gateway's document that differ for a server. */
interface GatewayDocument {
	readonly paths: Members<Members<Described>>;
	readonly tags: readonly object[];
	readonly components: { readonly schemas: Members<Members<unknown>> };
}

interface Described {
	readonly parameters: readonly { readonly name: string; readonly in: string }[];
	readonly responses: Members<{ readonly headers?: Members }>;
}

const text = { type: 'string' } as const;

function header(name: string, description: string, schema: object = text) {
	return { name, in: 'header', required: false, description, schema };
}

const CONTEXT = [
	header(
		'Flotilla-Principal',
		'JSON with `issuer`, `subject`, `scopes` and perhaps `tenant`. Absent for a guest.',
	),
	header('Flotilla-Tenant', 'The tenant of the principal, percent-encoded.'),
	header('Flotilla-Peer', 'The calling service, if there is one.'),
	header('Flotilla-Timeout-Ms', 'The time until the caller stops waiting.', { type: 'integer' }),
	header('traceparent', 'W3C Trace Context.'),
	header('tracestate', 'W3C Trace Context.'),
];

const FAILURES = {
	401: { description: 'The token is not that of the sidecar.' },
	503: { description: 'The server cannot work now. The request may be retried.' },
};

const HEALTH = {
	operationId: 'health',
	summary: 'Say whether the server works, without calling other services',
	security: [],
	responses: { 200: { description: 'It works.' }, 503: { description: 'It does not.' } },
};

/** Describes every HTTP request that a sidecar sends to its server, and the responses that it takes, as OpenAPI 3.1. */
export function serverDocument(
	service: Service,
	info: Pick<DocumentOptions, 'title' | 'version'>,
): object {
	const { contract, protocol, subscribed } = (service as SidecarService).server;
	const routed = protocol === 'http' ? [...contract.operations.values()] : [];
	const operations = new Map(routed.map((one) => [one.name, withoutGateway(one)]));
	const contracts = [{ ...contract, operations }];
	const base = openApiDocument({ ...info, contracts }) as unknown as GatewayDocument;
	const { Problem: _, ...schemas } = base.components.schemas;
	const components = new Components('#/components/schemas/', schemas);
	const paths: Record<string, Members> = {};
	const add = (method: string, path: string, described: object): void => {
		paths[path] = { ...paths[path], [method]: described };
	};
	for (const operation of routed) {
		const { method, path } = operation.http as HttpOperation;
		const described = base.paths[path]?.[method.toLowerCase()] as Described;
		add(method.toLowerCase(), path, forServer(described, { contract, operation, components }));
	}
	if (protocol === 'http') add('get', '/health', HEALTH);
	if (subscribed.length > 0) add('post', '/events', deliveryOf(subscribed, components));
	const description = 'The variable `SIDECAR_TOKEN`. The sidecar has checked the scopes.';
	return {
		...base,
		tags: base.tags.map(withoutHints),
		security: [{ sidecar: [] }],
		paths,
		components: {
			schemas: components.schemas(),
			parameters: Object.fromEntries(CONTEXT.map((one) => [one.name, one])),
			securitySchemes: { sidecar: { type: 'http', scheme: 'bearer', description } },
		},
	};
}

/** Only the gateway deals with cookies, versions and waiting. The fields behind them reach the server as any other. */
function withoutGateway(operation: Operation): Operation {
	const { cookieField, versionField, resumeField, awaitOutcome, ...http } =
		operation.http as HttpOperation;
	return { ...operation, http: http as HttpOperation, errors: new Map() };
}

/** An import of the hints would make every operation public. */
function withoutHints(described: object): object {
	return Object.fromEntries(Object.entries(described).filter(([name]) => name !== 'x-flotilla'));
}

function contextReferences(): readonly object[] {
	return CONTEXT.map(({ name }) => ({ $ref: `#/components/parameters/${name}` }));
}

function forServer(
	described: Described,
	parts: {
		readonly contract: Contract;
		readonly operation: Operation;
		readonly components: Components;
	},
): object {
	const { contract, operation, components } = parts;
	const { status } = operation.http as HttpOperation;
	const { headers = {}, ...success } = described.responses[status] ?? {};
	const bound = Object.entries(headers).filter(([, one]) => 'x-field' in one);
	const key = definitionOf(contract, operation).deduplicatedBy?.header;
	const about = 'The same on each attempt. Commit it with the effect, and repeat the response.';
	return {
		...withoutHints(described),
		security: [{ sidecar: [] }],
		parameters: [
			...described.parameters.filter(
				(one) => one.in !== 'header' || one.name !== 'Idempotency-Key',
			),
			...(key === undefined ? [] : [{ ...header(key, about), required: true }]),
			...contextReferences(),
		],
		responses: {
			[status]: { ...success, ...(bound.length > 0 && { headers: Object.fromEntries(bound) }) },
			...FAILURES,
			...errorsOf(operation, components),
		},
	};
}

/** An error is its data, unless another one has the same status. */
function errorsOf({ errors, address, service, name }: Operation, components: Components): object {
	const responses = [...Map.groupBy(errors.values(), ({ status }) => status)].map(
		([status, same]) => {
			const schemas = same.map(({ code, data }) => {
				const schema = components.adopt(data.json, `${service}.${name}.${code}`);
				if (same.length === 1) return schema;
				const type = constant(`urn:flotilla:error:${address}/${code}`);
				return objectOf({ type, code: constant(code), data: schema });
			});
			const description = same.map(({ code }) => `\`${code}\``).join(', ');
			return [status, { description, content: { 'application/json': { schema: oneOf(schemas) } } }];
		},
	);
	return Object.fromEntries(responses);
}

function deliveryOf(types: readonly EventType[], components: Components): object {
	const schema = oneOf(types.map((type) => cloudEventOf(type, components)));
	return {
		operationId: 'events',
		summary: 'Take an event. It may come again, so commit its `id` with the effect',
		security: [{ sidecar: [] }],
		parameters: contextReferences(),
		requestBody: { required: true, content: { 'application/cloudevents+json': { schema } } },
		responses: { 204: { description: 'It has taken effect, now or before.' }, ...FAILURES },
	};
}

function cloudEventOf(
	{ address, data: { json }, personal, upcasters }: EventType,
	components: Components,
): object {
	const type = cloudEventType(address);
	const sent = personal === undefined ? json : withoutFields(json, personal.fields, json);
	const required = {
		specversion: constant('1.0'),
		id: text,
		source: text,
		type: constant(type),
		time: { ...text, format: 'date-time' },
		datacontenttype: constant('application/json'),
		flotillaschema: {
			type: 'integer',
			description: `The version in which the data was stored. This schema describes version ${upcasters.length + 1}.`,
		},
		data: components.adopt(sent, `${type}.data`, json),
	};
	const optional = ['subject', 'partitionkey', 'traceparent', 'tracestate', 'flotillatenant'];
	return { title: type, ...objectOf(required, optional) };
}

function objectOf(required: Members, optionalTexts: readonly string[] = []): object {
	const optional = Object.fromEntries(optionalTexts.map((name) => [name, text]));
	const properties = { ...required, ...optional };
	return { type: 'object', properties, required: Object.keys(required) };
}

function constant(value: string): object {
	return { ...text, const: value };
}

function oneOf(schemas: readonly object[]): object | undefined {
	return schemas.length === 1 ? schemas[0] : { oneOf: schemas };
}
