import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Clock } from '../host/clock.ts';
import type { Peer } from '../transport/incoming-request.ts';
import { type AdminLoader, Catalog } from './catalog.ts';
import { type LocalProcess, LocalRoute } from './local-route.ts';
import { type PeerParts, peerRoutes, serveForwarded } from './peer-routes.ts';
import { type AdminPage, execute } from './request.ts';
import {
	combine,
	type NamedRoute,
	parseMessage,
	type Route,
	RunRequest,
	SurveyRequest,
} from './route.ts';

export interface AdminServerParts extends LocalProcess, PeerParts {
	/** The `admin` members of the features. */
	readonly loaders: readonly AdminLoader[];
	/** Finds the processes of the app that the registry may not list. */
	readonly neighbours: () => Promise<readonly NamedRoute[]>;
}

/** The operator API of one process. `run()` imports it at the first request. Its callers have authenticated the operator. */
export class AdminServer {
	readonly #parts: AdminServerParts;
	readonly #local: Route;
	/** Reaches the whole app. */
	readonly #route: Route = {
		survey: async (request) => (await this.#routes(request.forward)).survey(request),
		run: async (request) =>
			(await this.#routes(request.via[0] !== this.#parts.instance)).run(request),
	};

	static async load(parts: AdminServerParts): Promise<AdminServer> {
		return new AdminServer(parts, await Catalog.load(parts.loaders, parts.telemetry));
	}

	private constructor(parts: AdminServerParts, catalog: Catalog) {
		this.#parts = parts;
		this.#local = new LocalRoute(parts, catalog);
	}

	/** Runs an operation in the whole app. @param body An `AdminRequest` as JSON. */
	call(operation: string, body: string): Promise<AdminPage> {
		return execute(this.#route, operation, body);
	}

	/** Serves `POST /admin/PATH`: an operation, or one of the two steps for a client that merges several addresses itself. */
	async http(path: string, body: string): Promise<object> {
		const invalid = 'FLOTILLA_INPUT_INVALID';
		if (path === 'survey') return this.#route.survey(parseMessage(SurveyRequest, body, invalid));
		if (path === 'run') return this.#route.run(parseMessage(RunRequest, body, invalid));
		return this.call(path, body || '{}');
	}

	/** Serves a request that another process has forwarded over the transport. */
	forwarded(body: string, peer: Peer): Promise<string> {
		return serveForwarded({ ...this.#parts, local: this.#local }, body, peer);
	}

	async #routes(hasOthers: boolean): Promise<Route> {
		const { instance, services, expected, host, neighbours } = this.#parts;
		const local: NamedRoute = {
			name: instance,
			services,
			survey: (request) => this.#local.survey(request),
			run: (request) => this.#local.run(request),
		};
		const others = hasOthers
			? (await Promise.all([peerRoutes(this.#parts, expected), neighbours()])).flat()
			: [];
		return combine([local, ...others].map((route) => withTimeouts(route, host.clock)));
	}
}

function withTimeouts(route: NamedRoute, clock: Clock): NamedRoute {
	const bounded = <T>(work: Promise<T>, timeoutMs: number): Promise<T> => {
		const late = Promise.withResolvers<never>();
		const timer = clock.setTimer(timeoutMs, () => {
			const message = `The process ${route.name} did not respond within ${timeoutMs} ms.`;
			late.reject(new FlotillaError('FLOTILLA_ADMIN_NO_RESPONSE', message));
		});
		return Promise.race([work, late.promise]).finally(() => timer.cancel());
	};
	return {
		...route,
		survey: (request) => bounded(route.survey(request), request.timeoutMs),
		run: (request) => bounded(route.run(request), request.timeoutMs),
	};
}
