import { throwInvalidOptions } from '../rejections.ts';
import type { RequestContext } from '../request-context.ts';
import type { RouteTable, Serve } from '../route-table.ts';
import type { AllowedMethods } from '../routes.ts';
import type { LoadedPages } from './page-directory.ts';
import type { PageFile } from './page-file.ts';

/** The content of a path: a file, or a redirect into a directory. */
type Place = Served | { readonly directory: string; readonly route: string };

/** A file and its route for metrics, which all files share because there may be many. */
export interface Served {
	readonly file: PageFile;
	readonly route: string;
}

/**
 * The paths of all pages, each with its own route. Other paths do not exist, so no path can lead out of a
 * directory.
 */
export class PageRoutes {
	readonly #pages: readonly LoadedPages[];
	readonly #apiPrefixes: readonly string[];
	readonly #places = new Map<string, Place>();

	/**
	 * @param taken The paths that are already in use.
	 * @param apiPrefixes The prefixes of contracts, below which there is no fallback page.
	 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: two files have the same path, or one is in use.
	 */
	constructor(
		pages: readonly LoadedPages[],
		taken: AllowedMethods,
		apiPrefixes: readonly string[] = [],
	) {
		this.#apiPrefixes = apiPrefixes;
		// Deepest path first, so that each path belongs to the closest pages.
		this.#pages = pages.toSorted((a, b) => b.at.length - a.at.length);
		for (const { at, files } of pages) {
			const route = routeBelow(at);
			for (const file of files) {
				const path = `${at}${file.path}`;
				this.#put(path, { file, route }, taken);
				if (!/(?:^|\/)index\.html$/.test(file.path)) continue;
				const directory = path.slice(0, -'index.html'.length);
				this.#put(directory, { file, route }, taken);
				if (directory === '/') continue;
				const name = directory.slice(0, -1);
				this.#put(name, { directory: `${name.slice(name.lastIndexOf('/') + 1)}/`, route }, taken);
			}
		}
	}

	get paths(): readonly string[] {
		return [...this.#places.keys()];
	}

	addTo(table: RouteTable<Serve>): void {
		for (const [path, place] of this.#places) {
			table.add(['GET'], path, (context) =>
				'file' in place ? servePage(place, context) : redirect(place, context),
			);
		}
	}

	/** The fallback page for an unknown path, if a browser requests a document. */
	fallbackFor({ request }: RequestContext): Served | undefined {
		const { method, url = '', headers } = request;
		if (method !== 'GET' && method !== 'HEAD') return undefined;
		// A client that accepts anything is not a browser, and needs the 404.
		if (!/(?:^|[,\s])text\/html\b/i.test(headers.accept ?? '')) return undefined;
		const path = url.split('?', 1)[0] ?? '';
		if (isOfTheInterface(path) || this.#apiPrefixes.some((prefix) => path.startsWith(`${prefix}/`)))
			return undefined;
		const { at, fallback } = this.#pages.find((pages) => path.startsWith(pages.at)) ?? {};
		if (at === undefined || fallback === undefined) return undefined;
		return { file: fallback, route: routeBelow(at) };
	}

	#put(path: string, place: Place, taken: AllowedMethods): void {
		const isTaken = this.#places.has(path) || taken.of(path) !== undefined;
		if (isTaken) throwInvalidOptions(`the path ${path} of the pages is already in use`);
		this.#places.set(path, place);
	}
}

const routeBelow = (at: string): string => `${at}*`;

/** Whether the path belongs to the API, whose clients need a 404 instead of a page: `/v1/orders`. */
function isOfTheInterface(path: string): boolean {
	return /^\/(?:v\d+|health|metrics|openapi\.json)(?:\/|$)/.test(path);
}

export async function servePage({ file, route }: Served, context: RequestContext): Promise<void> {
	const { request } = context;
	context.route = route;
	// Do not log each file that a page loads.
	context.quiet = !file.isHtml;
	const { status, headers, body } = await file.representation({
		acceptEncoding: request.headers['accept-encoding'] as string | undefined,
		ifNoneMatch: request.headers['if-none-match'],
	});
	context.respond(status, headers, body);
}

/** Redirects to a relative address, which is also right behind a proxy that adds a path. */
function redirect(
	{ directory, route }: { readonly directory: string; readonly route: string },
	context: RequestContext,
): void {
	context.route = route;
	const query = /\?.*$/.exec(context.request.url ?? '')?.[0] ?? '';
	context.respond(308, { location: `${directory}${query}` });
}
