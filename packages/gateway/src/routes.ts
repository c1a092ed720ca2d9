import type { Contract } from 'flotilla';
import { FlotillaError } from 'flotilla';
import type { HttpOperation, Operation } from 'flotilla/gateway';
import { reachableOperations } from './pipeline/operation-pipeline.ts';
import { RequestInput } from './request-input.ts';

/** An operation with everything that the gateway needs to serve it. */
export interface Route {
	readonly operation: Operation;
	readonly http: HttpOperation;
	readonly input: RequestInput;
}

/**
 * Collects the routes of all contracts.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: two operations have the same route.
 *   `FLOTILLA_CONTRACT_INVALID`: a path or query cannot represent the input of an operation.
 */
export function routesOf(contracts: readonly Contract[]): readonly Route[] {
	const owners = new Map<string, Operation>();
	const routes: Route[] = [];
	for (const contract of contracts) {
		for (const operation of reachableOperations(contract)) {
			const { http } = operation;
			if (http === undefined) continue;
			const place = `${http.method} ${http.path.replaceAll(/\{[^}]+\}/g, '{}')}`;
			const owner = owners.get(place);
			if (owner !== undefined) {
				throw new FlotillaError(
					'FLOTILLA_CONFIGURATION',
					`${owner.address} and ${operation.address} have the same route ${http.method} ${http.path}.`,
				);
			}
			owners.set(place, operation);
			routes.push({ operation, http, input: new RequestInput(operation, http) });
		}
	}
	return routes;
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
	constructor(routes: readonly Route[], more: readonly string[]) {
		this.addPaths(more);
		for (const { http } of routes) this.#add(http.method, http.path);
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
		const source = path
			.split(/\{[^}]+\}/)
			.map((part) => RegExp.escape(part))
			.join('[^/]+')
			.replace(/\\\*$/, '.*');
		const entry = this.#patterns.get(source) ?? {
			pattern: new RegExp(`^${source}$`),
			methods: new Set<string>(),
		};
		entry.methods.add(method);
		this.#patterns.set(source, entry);
	}
}
