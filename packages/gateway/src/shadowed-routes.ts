// A fixed segment wins against a field, so `DELETE /files/{id}` with the id `all` would reach `DELETE /files/all`.
import { malformed } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import { fitsAny, knownFields, type Operation, routeTagOf } from 'flotilla/internal';
import { type GatewayRoute, proxiedMethods } from './gateway-routes.ts';
import { RouteTable, type Serve } from './route-table.ts';
import type { Endpoint } from './routes.ts';
import { TextField } from './text-fields.ts';

/** A route that may get the requests of another. */
interface Rival {
	readonly methods: readonly string[];
	readonly path: string;
	readonly segments: readonly string[];
	readonly name: string;
	readonly kind: 'operation' | 'route';
	readonly isQuery: boolean;
}

/**
 * Rejects two routes if a valid input of one reaches the other, unless both only read. No client could be trusted with them.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`
 */
export async function rejectShadowedCommands(
	endpoints: readonly Endpoint[],
	routes: readonly GatewayRoute[],
): Promise<void> {
	const rivals = [...endpoints.map(rivalOfEndpoint), ...routes.map(rivalOfRoute)];
	const table = new RouteTable<Rival>(Number.MAX_SAFE_INTEGER);
	for (const rival of rivals) table.add(rival.methods, rival.path, rival);
	for (const { method, path, routes: versions } of endpoints.filter((one) =>
		one.path.includes('{'),
	)) {
		for (const rival of rivals.filter((one) => one.methods.includes(method) && one.path !== path)) {
			const operations = versions
				.map(({ operation }) => operation)
				.filter(({ kind }) => kind === 'command' || !rival.isQuery);
			// A field of the rival beside fixed text stands for many values, of which these are samples.
			for (const sample of operations.length > 0 ? ['a', '1'] : []) {
				const values = valuesToward(rival, path, sample);
				if (values.size === 0) break;
				const url = path.replaceAll(/\{(\w+)\}/g, (_, field: string) =>
					encodeURIComponent(values.get(field) ?? sample),
				);
				if (table.find(method, url)?.target !== rival) continue;
				for (const operation of operations) {
					if (await accepts(operation, values)) rejectPair(operation, rival, values);
				}
			}
		}
	}
}

/** Notices that a request of a typed client has reached another route than the one that it names. */
export class MeantRoutes {
	readonly #addresses = new Map<string, string>();
	readonly #tags = new Map<Serve, string>();

	add({ method, routes: [first] }: Endpoint, serve: Serve): void {
		if (first === undefined) return;
		const tag = routeTagOf(first.http.path);
		this.#tags.set(serve, tag);
		if (first.http.pathFields.length > 0)
			this.#addresses.set(method + tag, first.operation.address);
	}

	/** @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED` */
	check(method: string, accept: string | undefined, found: Serve): void {
		const tag = accept && /;route=-?\d+/.exec(accept)?.[0];
		// A route that this gateway does not have may have moved behind a proxy.
		const address = tag && tag !== this.#tags.get(found) && this.#addresses.get(method + tag);
		if (address)
			malformed(
				`The path is ambiguous: a field of ${address} has a value that leads to another route.`,
			);
	}
}

function rivalOfEndpoint({ method, path, routes }: Endpoint): Rival {
	const name = `${routes[0]?.operation.address} (${method} ${path})`;
	const isQuery = routes.every(({ operation }) => operation.kind === 'query');
	return { methods: [method], path, segments: path.split('/'), name, kind: 'operation', isQuery };
}

function rivalOfRoute(route: GatewayRoute): Rival {
	const [methods, path] =
		route.type === 'proxy' ? [proxiedMethods, route.address] : [[route.method], route.path];
	// It shares its method with the operation, whose kind decides.
	return {
		methods,
		path,
		segments: path.split('/'),
		name: `the route ${path}`,
		kind: 'route',
		isQuery: true,
	};
}

/** The values with which the fields of a path spell the fixed text of a rival; none if they cannot. */
function valuesToward(
	{ segments, kind }: Rival,
	path: string,
	sample: string,
): ReadonlyMap<string, string> {
	const values = new Map<string, string>();
	const own = path.split('/');
	if (own.length !== segments.length && segments.at(-1) !== '*') return values;
	for (const [index, segment] of own.entries()) {
		const [, before = '', field, after = ''] = /^(.*)\{(\w+)\}(.*)$/.exec(segment) ?? [];
		const fixed = segments[index] ?? '*';
		if (field === undefined || /^(?:\*|\{\w+\})$/.test(fixed)) continue;
		const text = fixed.replace(/\{\w+\}/, sample);
		if (fixed.replace(/\{\w+\}/, '{}') === `${before}{}${after}`) continue;
		const value = text.slice(before.length, text.length - after.length);
		// Clients encode such a value, and an operation rejects that spelling of its route.
		const isEncoded = kind === 'operation' && encodeURIComponent(value) !== value;
		if (isEncoded || before + value + after !== text) return new Map();
		values.set(field, value);
	}
	return values;
}

/** Asks the validator. Its issues about the missing other fields do not matter. */
async function accepts(operation: Operation, texts: ReadonlyMap<string, string>): Promise<boolean> {
	const { json = {}, check } = operation.input ?? {};
	const input = Object.fromEntries(
		[...texts].map(([field, text]) => [field, new TextField(operation, field).convert(text)]),
	);
	const checked = await Promise.try(() => check?.(input)).catch(() => undefined);
	return Object.entries(input).every(([field, value]) => {
		// The issues of a union name no field, so its patterns are read here.
		const schemas = (knownFields(json).get(field)?.schemas ?? []).filter((schema) =>
			matchesPattern(schema, value),
		);
		return (
			fitsAny(schemas, json, value) && !checked?.issues?.some(({ path }) => path === `/${field}`)
		);
	});
}

function matchesPattern(schema: unknown, value: unknown): boolean {
	const { pattern } = schema as { readonly pattern?: string };
	// JSON Schema has lost the flags of the expression.
	return (
		pattern === undefined ||
		/\\[pPu]\{/.test(pattern) ||
		new RegExp(pattern, 'i').test(String(value))
	);
}

function rejectPair(
	{ address }: Operation,
	rival: Rival,
	values: ReadonlyMap<string, string>,
): never {
	const fields = [...values].map(([field, value]) => `${field} '${value}'`).join(' and ');
	throw new FlotillaError(
		'FLOTILLA_CONFIGURATION',
		`A call of ${address} with ${fields} would reach ${rival.name}. Change one of the routes, or exclude the value in the schema of the field, as z.uuid() or a \`refine\` does.`,
	);
}
