import { malformed } from '@flotilla/http';
import findMyWay from 'find-my-way';
import { throwInvalidOptions } from './rejections.ts';
import type { RequestContext } from './request-context.ts';
import { spellingTestOf } from './routes.ts';

/** The decoded fields of a path, by name; `*` for the end of a path like `/files/*`. */
export type PathFields = Readonly<Record<string, string>>;

/** Responds to a request. An error becomes a problem document. */
export type Serve = (context: RequestContext, fields: PathFields) => Promise<void> | void;

const noQuery = {};

/** Finds the target of a request by its method and path, in a radix tree. */
export class RouteTable<Target> {
	readonly #router: findMyWay.Instance<findMyWay.HTTPVersion.V1>;

	/** @param fieldLength The longest field of a path, in characters. */
	constructor(fieldLength: number) {
		this.#router = findMyWay({
			maxParamLength: fieldLength,
			// Queries are parsed later and more strictly, once the operation is known.
			querystringParser: () => noQuery,
			// With this option, `find` returns a match without a store for such a path.
			onBadUrl: () => {},
		});
	}

	/**
	 * @param methods GET includes HEAD.
	 * @param path Such as `/orders/{id}` or `/files/*`.
	 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the route is already in use.
	 */
	add(methods: readonly string[], path: string, target: Target): void {
		// The router reads `::` as a colon, and needs an expression to find the end of a field within a segment.
		const pattern = path
			.replaceAll(':', '::')
			.replaceAll(/\{([^}]+)\}(?=[^/])/g, ':$1(^[^]+)')
			.replaceAll(/\{([^}]+)\}/g, ':$1');
		const store = { target, isSpelledLiterally: spellingTestOf(path) };
		for (const method of new Set(methods.includes('GET') ? [...methods, 'HEAD'] : methods)) {
			try {
				this.#router.on(method as findMyWay.HTTPMethod, pattern, () => {}, store);
			} catch (cause) {
				if (!/already declared/.test(String(cause))) throw cause;
				throwInvalidOptions(`the route ${path} is already in use`, cause);
			}
		}
	}

	/**
	 * @param url A path that may have a query.
	 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`: the path cannot be decoded.
	 */
	find(method: string, url: string): { target: Target; fields: PathFields } | undefined {
		// The router ignores the first character of any other target.
		if (!url.startsWith('/') && !/^https?:\/\//i.test(url)) return undefined;
		const found = this.#router.find(method as findMyWay.HTTPMethod, url);
		if (found === null) return undefined;
		if (found.store === null) malformed('The path has bad percent-encoding.');
		return { target: found.store.target, fields: found.params as PathFields };
	}

	/** Whether a URL reaches its route by another spelling, such as `/%61dmin`, which other routers take for another path. */
	isRespelled(method: string, url: string): boolean {
		if (!url.startsWith('/')) return true;
		const raw = url.split('?', 1)[0] ?? '';
		// Other characters, such as a space in the name of a page, have no plain spelling.
		if (!/%(?:2[de]|3[\da]|[46][\da-f]|[57][\da]|5f|7e)/i.test(raw)) return false;
		const store = this.#router.find(method as findMyWay.HTTPMethod, url)?.store;
		return store?.isSpelledLiterally(url) === false;
	}
}
