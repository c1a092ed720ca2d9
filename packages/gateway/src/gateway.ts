import { existsSync } from 'node:fs';
import { FlotillaError } from 'flotilla';
import type { Databases, RateStore } from 'flotilla/engine';
import type { ContractsLock } from 'flotilla/internal';
import type { Fleet } from 'flotilla/run';
import { ClientAddresses } from './client-address.ts';
import { TokenSources } from './credentials/token-sources.ts';
import type { Verifier } from './credentials/verifier.ts';
import { type CorsOptions, CrossOrigin, headersOfContracts } from './cross-origin.ts';
import type { RouterRules } from './gateway-router.ts';
import type { GatewayRoute } from './gateway-routes.ts';
import { GatewayServer, type ServerOptions } from './gateway-server.ts';
import { GatewayTls, type GatewayTlsOptions, type RenewedTls } from './gateway-tls.ts';
import type { Link } from './graphql-link.ts';
import { type GatewayLimits, resolveGatewayLimits } from './limits.ts';
import { type GatewayListener, listen } from './listener.ts';
import type { McpOptions } from './mcp/options.ts';
import { loadPages, type Pages } from './pages/page-directory.ts';
import { LocalRateCounter } from './rates/rate-counter.ts';
import { Rates } from './rates/rates.ts';
import { countedRates, type RequestRate } from './rates/request-rate.ts';
import { SharedRateCounter } from './rates/shared-rate-counter.ts';
import { missingPeer, throwInvalidOptions } from './rejections.ts';
import { type ErrorFormat, ErrorFormatter } from './responses/error-format.ts';
import type { Transform } from './responses/transform.ts';

/** The address, the access and the limits of a gateway. */
export interface GatewayOptions {
	/** An address that is already bound; the gateway owns it from then on. */
	readonly listener?: GatewayListener;
	/** The port to bind, 0 to 65_535. Default: 8080. Not together with `listener`. */
	readonly port?: number;
	/** The address to bind. Default: `127.0.0.1`. */
	readonly host?: string;
	/** The certificate of the gateway, which then serves HTTPS. Default: plain HTTP, for use behind a TLS proxy. */
	readonly tls?: GatewayTlsOptions | RenewedTls;
	/** Verifies credentials. Without it, only public operations can be called. */
	readonly auth?: Verifier;
	/** Limits that differ from the defaults, each within its range. */
	readonly limits?: Partial<GatewayLimits>;
	/** The title of the API in its OpenAPI document. Default: the name of the app. */
	readonly title?: string;
	/** The version of the API in its OpenAPI document. Default: `1.0.0`. */
	readonly version?: string;
	/** The description of the API in its OpenAPI document. Default: none. */
	readonly description?: string;
	/**
	 * Whether `/docs` serves a page that shows and calls the operations: `public` (the default) or `false`.
	 * It shows only what `/openapi.json` already makes public.
	 */
	readonly docs?: 'public' | false;
	/**
	 * Serves the operations over gRPC too: every one with `auth`. `lock` is the content of `contracts.lock.json`, which
	 * keeps the numbers of fields when contracts change; without it, they follow the order of the fields. Off by
	 * default.
	 */
	readonly grpc?: true | { readonly lock: ContractsLock };
	/**
	 * Serves the operations at `/graphql` too: every one with `auth`. `links` join the types of different services. With
	 * `introspection: false`, clients cannot read the schema. Off by default.
	 */
	readonly graphql?: true | { readonly links?: readonly Link[]; readonly introspection?: boolean };
	/** Serves chosen operations as tools at `/mcp`, which needs the package `@modelcontextprotocol/server`. Off by default. */
	readonly mcp?: McpOptions;
	/** Files for browsers. They cannot replace paths of the contracts or of the gateway itself. */
	readonly pages?: readonly Pages[];
	/**
	 * The origins whose pages may call the operations from a browser. Default: none. Pages that the
	 * gateway serves itself always may.
	 */
	readonly cors?: CorsOptions;
	/**
	 * The proxies in front of the gateway, as addresses or subnets such as `10.0.0.0/8`. Default: none.
	 * `X-Forwarded-For` counts only from them. Without it, all clients behind a proxy share the limits of one
	 * address; the gateway warns once if a private address that is not listed sends that header.
	 */
	readonly trustedProxies?: readonly string[];
	/** How often operations may be called. Further calls get 429. Default: unlimited. */
	readonly rates?: readonly RequestRate[];
	/**
	 * The server that counts `rates` for all gateways together, as `redis({ url })` or `postgres({ url })`. By default,
	 * and while the server is unavailable, each gateway counts separately.
	 */
	readonly rateStore?: RateStore | Databases;
	/** Routes beside those of the contracts: `proxy` for external services, `route` for your own functions. */
	readonly routes?: readonly GatewayRoute[];
	/** Other forms for the REST responses of operations, made by `transform`. Default: none. */
	readonly transforms?: readonly Transform[];
	/** Another form for errors. Default: problem details (RFC 9457). */
	readonly errors?: ErrorFormat;
}

/** The options that can change while a gateway runs. The others need a restart. */
export type GatewayRules = Omit<
	GatewayOptions,
	'listener' | 'port' | 'host' | 'tls' | 'limits' | 'grpc' | 'rateStore'
>;

/** A running gateway. Close it before its fleet, or declare it with `await using`. */
export interface Gateway extends AsyncDisposable {
	readonly address: { readonly host: string; readonly port: number };
	/** The address as a URL, without a slash at the end. */
	readonly url: string;
	/**
	 * Replaces all rules at once; an absent one gets its default. New requests follow them, also on open connections.
	 * Requests in progress, streams and WebSockets continue as they began, while their credentials stay valid. Calls take effect in their order.
	 *
	 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the gateway could not start with these rules, or they name another
	 *   authority of client certificates. The old rules stay, all of them.
	 */
	reconfigure(rules: GatewayRules): Promise<void>;
	/**
	 * Closes gracefully. Reports that the gateway is not ready, and sends `Connection: close` with every
	 * response. Accepts connections for another 250 ms, so that load balancers can react. Then stops
	 * listening, ends event streams, closes each connection once it is idle, and cuts off the rest after
	 * `drainMs`.
	 *
	 * Requests on accepted connections get a response within that time. Connections made after it stopped
	 * listening are rejected. A connection that the operating system had accepted, but not yet handed over, may
	 * be reset with its request unread: the request took no effect and can be retried with its idempotency
	 * key.
	 */
	close(): Promise<void>;
}

/**
 * Opens the gateway of a fleet: serves its operations with an `http` binding over HTTP/1.1, with or without TLS, and
 * `/openapi.json`, `/docs`, `/health/live` and `/health/ready`. Metrics are on the operations port of the process.
 *
 * @throws {FlotillaError} `FLOTILLA_ADDRESS_IN_USE`, `FLOTILLA_ADDRESS_UNAVAILABLE`;
 *   `FLOTILLA_CONFIGURATION`: a limit is out of range, two operations have the same route, or pages are
 *   missing or use a path that is taken;
 *   `FLOTILLA_CONTRACT_INVALID`: a path or query cannot represent the input of an operation.
 * @example
 * await using server = await gateway(fleet, { port: 8080, auth: jwt({ issuer, audience }) });
 */
export async function gateway(fleet: Fleet, options: GatewayOptions = {}): Promise<Gateway> {
	if (options.listener !== undefined && (options.port ?? options.host) !== undefined) {
		throw new TypeError('gateway() takes either `listener`, or `port` and `host`.');
	}
	const limits = limitsOf(fleet, options);
	await using opened = new AsyncDisposableStack();
	const listener =
		options.listener ??
		opened.use(
			await listen({
				port: options.port ?? 8080,
				...(options.host === undefined ? {} : { host: options.host }),
				limits: { connections: limits.connections, connectionsWaiting: limits.connectionsWaiting },
			}),
		);
	const { server, reconfigure } = await openServer({ fleet, limits, isMounted: false }, options);
	listener.attach((socket) => fleet.host.clock.detach(() => server.connections.accept(socket)));
	opened.move();
	let closed: Promise<void> | undefined;
	const close = (): Promise<void> => {
		closed ??= server.close(listener);
		return closed;
	};
	return {
		address: listener.address,
		url: options.tls === undefined ? listener.url : listener.url.replace(/^http:/, 'https:'),
		reconfigure,
		close,
		[Symbol.asyncDispose]: close,
	};
}

export function limitsOf(fleet: Fleet, { limits }: GatewayOptions): GatewayLimits {
	return resolveGatewayLimits({ ...limits, drainMs: limits?.drainMs ?? fleet.limits.drainMs });
}

/** Starts the part of a gateway that needs no port. */
export async function openServer(
	{ fleet, limits, isMounted }: Pick<ServerOptions, 'fleet' | 'limits' | 'isMounted'>,
	options: GatewayOptions,
): Promise<{ readonly server: GatewayServer } & Pick<Gateway, 'reconfigure'>> {
	await using opened = new AsyncDisposableStack();
	const tls = await openTls(fleet, limits, options);
	opened.defer(() => tls?.close());
	const rates = await openRates(fleet, options);
	opened.defer(() => rates.close());
	const grpc = options.grpc && (await loadGrpc(options.grpc));
	const fixed = { fleet, rates, authority: options.auth?.certificate?.authority };
	const server = new GatewayServer(
		{ fleet, limits, isMounted, tls, grpc },
		await loadRules(options, fixed),
	);
	await server.start();
	opened.move();
	let lastChange = Promise.resolve();
	return {
		server,
		reconfigure(rules) {
			const change = lastChange.then(async () => server.replace(await loadRules(rules, fixed)));
			lastChange = change.catch(() => {});
			return change;
		},
	};
}

const mcpHeaders = ['mcp-method', 'mcp-name', 'mcp-protocol-version'];

interface FixedParts {
	readonly fleet: Fleet;
	readonly rates: Rates;
	/** The authority of client certificates against which the handshakes of open connections were checked. */
	readonly authority: string | undefined;
}

async function loadRules(
	rules: GatewayRules,
	{ fleet, rates, authority }: FixedParts,
): Promise<RouterRules> {
	const { auth, routes = [] } = rules;
	if (auth?.certificate !== undefined && auth.certificate.authority !== authority) {
		const message = 'Another authority of client certificates needs a restart of the gateway.';
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	const tokens = new TokenSources(fleet.contracts, auth);
	return {
		verify: auth,
		tokens,
		errors: new ErrorFormatter(rules.errors, fleet.telemetry),
		title: rules.title ?? fleet.name,
		version: rules.version ?? '1.0.0',
		description: rules.description,
		pages: await Promise.all((await pagesOf(fleet, rules)).map(loadPages)),
		crossOrigin:
			rules.cors &&
			new CrossOrigin(
				rules.cors,
				headersOfContracts(fleet.contracts, tokens, rules.mcp && mcpHeaders),
			),
		routes,
		transforms: rules.transforms ?? [],
		addresses: new ClientAddresses(rules.trustedProxies ?? [], (address) =>
			warnOfProxy(fleet, address),
		),
		rates: rates.with(countedRates(rules.rates ?? [], fleet.contracts, routes)),
		graphql: rules.graphql && (await loadGraphql(fleet, rules.graphql)),
		mcp: rules.mcp && (await loadMcp(fleet, rules.mcp)),
	};
}

function warnOfProxy({ telemetry }: Fleet, address: string): void {
	telemetry.log(
		'warn',
		'an untrusted proxy forwards requests, so its clients share the limits of one address',
		{
			client_address: address,
			remedy:
				"if it is your proxy, name it in the option 'trustedProxies' or in FLOTILLA_TRUSTED_PROXIES",
		},
	);
}

async function openTls(
	fleet: Fleet,
	limits: GatewayLimits,
	{ tls, auth }: GatewayOptions,
): Promise<GatewayTls | undefined> {
	const authority = auth?.certificate?.authority;
	if (tls !== undefined) return GatewayTls.open({ fleet, limits, files: tls, authority });
	if (authority === undefined) return undefined;
	throwInvalidOptions('clientCertificates() needs the option tls');
}

async function openRates(
	fleet: Fleet,
	{ rates = [], rateStore, routes = [] }: GatewayOptions,
): Promise<Rates> {
	const counted = countedRates(rates, fleet.contracts, routes);
	const counter =
		rateStore === undefined
			? new LocalRateCounter(fleet.host.clock)
			: await SharedRateCounter.open(rateStore, fleet);
	return new Rates(counted, counter);
}

/** Loads gRPC only where it is served. */
async function loadGrpc(
	options: NonNullable<GatewayOptions['grpc']>,
): Promise<NonNullable<ServerOptions['grpc']>> {
	const { GrpcHandler } = await import('./grpc/grpc-handler.ts');
	const lock = options === true ? undefined : options.lock;
	return (parts) => new GrpcHandler(parts, lock);
}

/** Loads GraphQL only where it is served: its packages take a while. */
async function loadGraphql(
	fleet: Fleet,
	options: NonNullable<GatewayOptions['graphql']>,
): Promise<NonNullable<RouterRules['graphql']>> {
	const { graphqlSchema } = await import('./graphql/schema.ts').catch(
		missingPeer('graphql', 'graphql'),
	);
	const { GraphqlHandler } = await import('./graphql/graphql-handler.ts');
	const { links = [], introspection = true } = options === true ? {} : options;
	const schema = graphqlSchema(fleet.contracts, links);
	return (parts) => {
		const handler = new GraphqlHandler(parts, { schema, introspection });
		return handler.serve.bind(handler);
	};
}

/**
 * Loads MCP only where it is served.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an operation cannot be a tool, or the SDK is not installed.
 */
async function loadMcp(
	fleet: Fleet,
	{ operations, instructions }: McpOptions,
): Promise<NonNullable<RouterRules['mcp']>> {
	const { toolsOf } = await import('./mcp/tools.ts');
	const { McpHandler } = await import('./mcp/mcp-handler.ts');
	const tools = toolsOf(fleet.contracts, operations);
	const sdk = await import('@modelcontextprotocol/server').catch(
		missingPeer('mcp', '@modelcontextprotocol/server'),
	);
	return (parts) => {
		const handler = new McpHandler(parts, { sdk, tools, instructions });
		return handler.serve.bind(handler);
	};
}

async function pagesOf(
	fleet: Fleet,
	{ pages = [], docs }: GatewayOptions,
): Promise<readonly Pages[]> {
	if (docs !== undefined && docs !== 'public' && docs !== false) {
		throwInvalidOptions(`docs is '${String(docs)}', but must be 'public' or false`);
	}
	if (docs === false) return pages;
	const { directory } = await import('@flotilla/api-page');
	// Packages contain the page. In a checkout it may not be built yet; the API is served anyway.
	if (docs === undefined && !existsSync(directory)) {
		fleet.telemetry.log('warn', 'the page at /docs is missing', { error: 'run npm run pages' });
		return pages;
	}
	return [{ at: '/docs', directory }, ...pages];
}
