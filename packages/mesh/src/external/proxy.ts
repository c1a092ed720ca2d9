import { once } from 'node:events';
import type * as http from 'node:http';
import * as https from 'node:https';
import { type AddressInfo, isIPv6, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import { Budget, forwardableHeaders, nodeHttp } from '@flotilla/http';
import { Forwarder, isUpstreamFailure } from '@flotilla/http/proxy';
import { FlotillaError, isFlotillaError } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { bindError, defaultLimits, listeningTls, transportLimits } from 'flotilla/internal';
import type { Address, Endpoint, TlsOptions } from 'flotilla/run';
import { clientsOf } from '../identity/certified-clients.ts';
import { meshLimits } from '../limits.ts';
import type { DataPlane } from '../member/data-plane.ts';
import { type JoinOptions, joinMesh } from '../member/join.ts';
import { checkListed, endpointsIn, weighted } from '../member/registry.ts';
import { decideVouched } from '../policy/decide.ts';
import { gatewayName } from '../policy/policy.ts';
import { forwarderOptions, peerHeader, relay, unreachableHeader, withoutMark } from './relay.ts';

/** The options of a proxy. */
export interface MeshProxyOptions extends JoinOptions {
	/** The directory for its certificate. */
	readonly directory: string;
	/** Where the app serves plain HTTP; absent if it only calls. */
	readonly to?: Address | undefined;
	/** Where the mesh reaches the proxy. */
	readonly listen: Address;
	/** The port of 127.0.0.1 for the calls of the app; 0 for a free one. Every local user can call in its name there. */
	readonly localPort: number;
	readonly release?: string | undefined;
}

/** A running proxy. */
export interface MeshProxy extends AsyncDisposable {
	/** The address for calls out: `URL/SERVICE/PATH`. */
	readonly localUrl: string;
}

/** Speaks mutual TLS for an app that speaks plain HTTP/1.1, and applies the rules. Throws like `runInMesh`. */
export async function meshProxy(service: string, options: MeshProxyOptions): Promise<MeshProxy> {
	const { to, listen, release } = options;
	checkListed(listen.host, release);
	await using opened = new AsyncDisposableStack();
	const member = opened.use(await joinMesh({ ...options, services: [service] }));
	const { plane } = member;
	const shared = forwarderOptions(nodeHost().clock);
	const toMesh = opened.use(
		new Forwarder({ ...shared, reusesConnections: true, tls: clientTls(plane.tls) }),
	);
	plane.tls.onRenewal?.((renewed) => toMesh.renew(clientTls(renewed)));
	const local = await bind(
		outbound(plane, toMesh),
		{ host: '127.0.0.1', port: options.localPort },
		opened,
	);
	if (to !== undefined) {
		const forwarder = opened.use(new Forwarder({ ...shared, reusesConnections: false }));
		const server = inbound(plane, { service, origin: originOf('http', to), forwarder });
		const httpsPort = await bind(server, listen, opened);
		await member.register({ serves: [service], host: listen.host, httpsPort, release });
		opened.defer(() => member.register(null));
	}
	const running = opened.move();
	return {
		localUrl: `http://127.0.0.1:${local}`,
		[Symbol.asyncDispose]: () => running.disposeAsync(),
	};
}

interface LocalServer {
	readonly service: string;
	readonly origin: string;
	readonly forwarder: Forwarder;
}

function inbound(plane: DataPlane, { service, origin, forwarder }: LocalServer): http.Server {
	const clientOf = clientsOf(plane);
	const server = https.createServer(
		{ ...listeningTls(plane.tls), handshakeTimeout: transportLimits.connectTimeoutMs },
		relay(async (request, response) => {
			const from = plane.callerAmong(
				clientOf(request.socket as TLSSocket)?.services ?? [],
				service,
				'*',
			);
			const rejection = plane.denial(from, service, '*');
			if (rejection !== undefined) throw rejection;
			// As in calls, only the gateway and a caller that vouches can name a user.
			const mayClaim =
				from === gatewayName ||
				decideVouched(plane.snapshot.policy, from, service, '*') !== 'denied';
			const headers = {
				...forwardableHeaders(request.headers, () => mayClaim),
				[peerHeader]: from,
			};
			const { method = '', url: path = '' } = request;
			try {
				await forwarder.forward({
					request,
					response,
					head: { method, path, headers, upgrade: null },
					origins: [origin],
					timeoutMs: meshLimits.proxyIdleMs,
					responseHeaders: withoutMark,
				});
			} catch (error) {
				const isUnsent = isFlotillaError(error) && error.effect === 'none';
				if (isUnsent && isUpstreamFailure(error)) response.setHeader(unreachableHeader, 'true');
				throw error;
			}
		}),
	);
	plane.tls.onRenewal?.((renewed) => server.setSecureContext(listeningTls(renewed)));
	return server.on('connection', limitingAddresses());
}

/** Connecting needs no certificate, so one address gets only a part of the connections. */
function limitingAddresses(): (socket: Socket) => void {
	const { proxyConnections } = meshLimits;
	const budget = new Budget(proxyConnections, { shareMax: proxyConnections / 4 });
	return (socket) => {
		const claim = budget.take({ address: socket.remoteAddress ?? '' }, 1);
		if (claim === undefined) socket.destroy();
		else socket.once('close', () => claim.release());
	};
}

function outbound(plane: DataPlane, forwarder: Forwarder): http.Server {
	let endpoints = endpointsIn(plane.snapshot, 'httpsPort');
	plane.onChange(() => {
		endpoints = endpointsIn(plane.snapshot, 'httpsPort');
	});
	return nodeHttp.createServer(
		relay(async (request, response) => {
			const rejection = rejectionOfPages(request) ?? plane.self.lapse();
			if (rejection !== undefined) throw rejection;
			const { method = '', url = '' } = request;
			const [, service = '', rest = ''] = /^\/([^/?]*)\/?(.*)$/.exec(url) ?? [];
			const { policy } = plane.snapshot;
			const instances = weighted(policy, service, endpoints.get(service) ?? []);
			if (instances.length === 0) {
				const message = `The mesh lists no instance of '${service}'. Call /SERVICE/PATH.`;
				throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
			}
			const headers = {
				// The proxy of the callee decides which claims it believes.
				...forwardableHeaders(request.headers, () => true),
				// Also the name that the certificate of the callee must have.
				host: `${service}.${policy.domain}`,
			};
			await forwarder.forward({
				request,
				response,
				head: { method, path: `/${rest}`, headers, upgrade: null },
				body: await smallBodyOf(request),
				origins: shuffled(instances).map((instance) => originOf('https', instance)),
				timeoutMs: meshLimits.proxyIdleMs,
				failoverMs: meshLimits.proxyFailoverMs,
				isUnreachable: (given) => given[unreachableHeader] !== undefined,
				responseHeaders: withoutMark,
			});
		}),
	);
}

/** Reads a body that is small enough to keep for another instance; `undefined` if it has to be streamed. */
async function smallBodyOf(request: http.IncomingMessage): Promise<Buffer | undefined> {
	const { 'content-length': length = 0, 'transfer-encoding': encoding } = request.headers;
	if (encoding !== undefined || Number(length) > meshLimits.proxyKeptBytes) return undefined;
	return buffer(request);
}

/** A random order by weight (Efraimidis and Spirakis, 2006). */
function shuffled(endpoints: readonly Endpoint[]): Endpoint[] {
	return endpoints
		.map((endpoint) => ({ endpoint, key: Math.random() ** (1 / (endpoint.weight ?? 1)) }))
		.sort((one, other) => other.key - one.key)
		.map(({ endpoint }) => endpoint);
}

function originOf(scheme: 'http' | 'https', { host, port }: Address): string {
	return `${scheme}://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

/** A page in a browser on this machine must not call in the name of the app. */
function rejectionOfPages({ headers }: http.IncomingMessage): FlotillaError | undefined {
	const isLocal = /^(?:127\.0\.0\.1|localhost)(?::\d+)?$/.test(headers.host ?? '');
	if (isLocal && (headers.origin ?? headers['sec-fetch-site']) === undefined) return undefined;
	return new FlotillaError(
		'FLOTILLA_FORBIDDEN',
		'The proxy takes requests for 127.0.0.1, and none of browsers.',
	);
}

function clientTls({ certificate: cert, privateKey: key, authority: ca }: TlsOptions) {
	return { cert, key, ca };
}

async function bind(
	server: http.Server,
	address: Address,
	opened: AsyncDisposableStack,
): Promise<number> {
	// The size of the headers is limited instead: a maximum count would drop some silently.
	server.maxHeadersCount = 0;
	server.maxConnections = meshLimits.proxyConnections;
	await once(server.listen(address), 'listening').catch((error) =>
		Promise.reject(bindError(error, address)),
	);
	// Too many open files cost one connection, not the process.
	server.on('error', () => {});
	opened.defer(async () => {
		const late = setTimeout(() => server.closeAllConnections(), defaultLimits.drainMs);
		await server[Symbol.asyncDispose]();
		clearTimeout(late);
	});
	return (server.address() as AddressInfo).port;
}
