import type { Contract } from 'flotilla';
import { FlotillaError } from 'flotilla';
import { checkHttp, type HttpOperation, type Operation } from 'flotilla/internal';
import { keyHeaderOf } from './idempotency-key.ts';
import { RequestInput } from './request-input.ts';

/** An operation with everything that the gateway needs to serve it. */
export interface Route {
	readonly operation: Operation;
	readonly http: HttpOperation;
	readonly input: RequestInput;
	/** The header of the idempotency key, in lower case. */
	readonly keyHeader: string;
}

/** A method and a path, with the versions that a header chooses among. */
export interface Endpoint {
	readonly method: string;
	readonly path: string;
	/** At least one, the oldest first. */
	readonly routes: Route[];
}

/**
 * Collects the routes of all contracts.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: two operations have the same route.
 *   `FLOTILLA_CONTRACT_INVALID`: HTTP cannot carry an operation as its binding says.
 */
export function endpointsOf(contracts: readonly Contract[]): readonly Endpoint[] {
	const endpoints = new Map<string, Endpoint>();
	const oldestFirst = contracts.toSorted((one, other) => one.version - other.version);
	const all = oldestFirst.flatMap((contract) =>
		[...contract.operations.values()].map((operation) => ({ contract, operation })),
	);
	for (const { contract, operation } of all) {
		const { http } = operation;
		if (http === undefined) continue;
		checkHttp(operation, http);
		const keyHeader = keyHeaderOf(contract, operation);
		const route = { operation, http, input: new RequestInput(operation, http), keyHeader };
		for (const path of pathsOf(http)) {
			const place = `${http.method} ${path.replaceAll(/\{[^}]+\}/g, '{}')}`;
			const endpoint = endpoints.get(place) ?? { method: http.method, path, routes: [] };
			for (const other of endpoint.routes) rejectConflict(other, route);
			endpoint.routes.push(route);
			endpoints.set(place, endpoint);
		}
	}
	return [...endpoints.values()];
}

function pathsOf({ path, shape }: HttpOperation): readonly string[] {
	if (shape.trailingSlash !== 'ignore' || path === '/') return [path];
	return [path, path.endsWith('/') ? path.slice(0, -1) : `${path}/`];
}

function rejectConflict(first: Route, { operation, http }: Route): void {
	const [name, value] = http.versionHeader ?? [];
	const [firstName, firstValue] = first.http.versionHeader ?? [];
	const isSameService = first.operation.service === operation.service;
	if (isSameService && name === firstName && value !== firstValue && http.path === first.http.path)
		return;
	const rule =
		isSameService && first.operation.version !== operation.version
			? ' Versions can share a route if one header names them, and their paths have the same fields.'
			: '';
	throw new FlotillaError(
		'FLOTILLA_CONFIGURATION',
		`${first.operation.address} and ${operation.address} have the same route ${http.method} ${http.path}.${rule}`,
	);
}

/** The source of a regular expression for the paths that a template such as `/orders/{id}` or `/files/*` stands for. */
function patternOf(path: string): string {
	return path
		.split(/\{[^}]+\}/)
		.map((part) => RegExp.escape(part))
		.join('[^/]+')
		.replace(/\\\*$/, '.*');
}

/** Returns a test of whether a URL spells the fixed parts of a path template literally, without percent-encoding. */
export function spellingTestOf(path: string): (url: string) => boolean {
	const pattern = new RegExp(`^${patternOf(path.replace(/\/$/, ''))}/?$`);
	return (url) => pattern.test(url.split('?', 1)[0] ?? '');
}

/** The methods of each path, for requests without a matching route. */
export class AllowedMethods {
	/** Paths without fields, in a map because pages may add many. */
	readonly #plain = new Map<string, Set<string>>();
	readonly #patterns = new Map<
		string,
		{ readonly pattern: RegExp; readonly methods: Set<string> }
	>();

	/** @param more Further paths, which support GET. */
	constructor(endpoints: readonly Endpoint[], more: readonly string[]) {
		this.addPaths(more);
		for (const { method, path } of endpoints) this.#add(method, path);
	}

	/** Adds paths that support these methods; GET when there are none. */
	addPaths(paths: readonly string[], ...methods: readonly string[]): void {
		for (const method of methods.length > 0 ? methods : ['GET']) {
			for (const path of paths) this.#add(method, path);
		}
	}

	/** The value of an `Allow` header; `undefined` when the path does not exist. */
	of(url: string): string | undefined {
		const path = url.split('?', 1)[0] ?? '';
		const methods = [...(this.#plain.get(path) ?? [])];
		for (const entry of this.#patterns.values()) {
			if (entry.pattern.test(path)) methods.push(...entry.methods);
		}
		if (methods.length === 0) return undefined;
		if (methods.includes('GET')) methods.push('HEAD');
		return [...new Set(methods), 'OPTIONS'].toSorted().join(', ');
	}

	/** The methods that at least one path supports. */
	get all(): string {
		const methods = [...this.#patterns.values()].flatMap((entry) => [...entry.methods]);
		methods.push(...[...this.#plain.values()].flatMap((plain) => [...plain]));
		return [...new Set([...methods, 'HEAD', 'OPTIONS'])].toSorted().join(', ');
	}

	#add(method: string, path: string): void {
		if (!/\{|\*$/.test(path)) {
			this.#plain.set(path, (this.#plain.get(path) ?? new Set()).add(method));
			return;
		}
		const source = patternOf(path);
		const entry = this.#patterns.get(source) ?? {
			pattern: new RegExp(`^${source}$`),
			methods: new Set<string>(),
		};
		entry.methods.add(method);
		this.#patterns.set(source, entry);
	}
}
