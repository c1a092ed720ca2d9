import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { forwardableHeaders } from '@flotilla/gateway';
import { FlotillaError } from 'flotilla';
import { bindError, defaultLimits, listeningTls, transportLimits } from 'flotilla/engine';
import type { Address, TlsOptions } from 'flotilla/run';
import { clientsOf } from '../identity/certified-clients.ts';
import { meshLimits } from '../limits.ts';
import type { DataPlane } from '../member/data-plane.ts';
import { type JoinOptions, joinMesh } from '../member/join.ts';
import { checkListed, endpointsIn, weighted } from '../member/registry.ts';
import { decideVouched } from '../policy/decide.ts';
import { gatewayName } from '../policy/policy.ts';
import { Failover } from './failover.ts';
import { connected, peerHeader, relay, send, unreachableHeader } from './relay.ts';

/** The options of a proxy. */
export interface MeshProxyOptions extends JoinOptions {
	/** The folder for its certificate. */
	readonly directory: string;
	/** Where the program serves plain HTTP; absent if it only calls. */
	readonly to?: Address | undefined;
	/** Where the mesh reaches the proxy. */
	readonly listen: Address;
	/** The port of 127.0.0.1 for the calls of the program; 0 for a free one. Every local user can call in its name there. */
	readonly localPort: number;
	readonly release?: string | undefined;
}

/** A running proxy. */
export interface MeshProxy extends AsyncDisposable {
	/** The address for calls out: `URL/SERVICE/PATH`. */
	readonly localUrl: string;
}

/** Speaks mutual TLS for a program that speaks plain HTTP/1.1, and applies the rules. Throws like `runInMesh`. */
export async function meshProxy(service: string, options: MeshProxyOptions): Promise<MeshProxy> {
	const { to, listen, release } = options;
	checkListed(listen.host, release);
	await using opened = new AsyncDisposableStack();
	const member = opened.use(await joinMesh({ ...options, services: [service] }));
	const local = await bind(
		outbound(member.plane, opened),
		{ host: '127.0.0.1', port: options.localPort },
		opened,
	);
	if (to !== undefined) {
		const httpsPort = await bind(inbound(member.plane, service, to), listen, opened);
		await member.register({ serves: [service], host: listen.host, httpsPort, release });
		opened.defer(() => member.register(null));
	}
	const running = opened.move();
	return {
		localUrl: `http://127.0.0.1:${local}`,
		[Symbol.asyncDispose]: () => running.disposeAsync(),
	};
}

function inbound(plane: DataPlane, service: string, to: Address): http.Server {
	const clientOf = clientsOf(plane);
	const server = https.createServer(
		{ ...listeningTls(plane.tls), handshakeTimeout: transportLimits.connectTimeoutMs },
		relay(async (exchange) => {
			const { request, response } = exchange;
			const from = plane.callerAmong(
				clientOf(request.socket as TLSSocket)?.services ?? [],
				service,
				'*',
			);
			const refusal = plane.denial(from, service, '*');
			if (refusal !== undefined) throw refusal;
			// As in calls, only the gateway and a caller that vouches can name a user.
			const mayClaim =
				from === gatewayName ||
				decideVouched(plane.snapshot.policy, from, service, '*') !== 'denied';
			const headers = {
				...forwardableHeaders(request.headers, () => mayClaim),
				[peerHeader]: from,
			};
			// A connection for each request: a program that reads one wrongly cannot mix up two callers.
			const outgoing = http.request({
				...to,
				method: request.method,
				path: request.url,
				headers,
				agent: false,
			});
			await connected(outgoing, transportLimits.connectTimeoutMs).catch((error) => {
				response.setHeader(unreachableHeader, 'true');
				throw error;
			});
			return send(outgoing, exchange);
		}),
	);
	plane.tls.onRenewal?.((renewed) => server.setSecureContext(listeningTls(renewed)));
	return server.on('connection', limitingAddresses());
}

/** Connecting needs no certificate, so one address gets only a part of the connections. */
function limitingAddresses(): (socket: Socket) => void {
	const open = new Map<string | undefined, Set<Socket>>();
	return (socket) => {
		const address = socket.remoteAddress;
		const same = open.get(address) ?? new Set();
		if (same.size >= meshLimits.proxyConnections / 4) return void socket.destroy();
		open.set(address, same.add(socket));
		socket.once('close', () => {
			same.delete(socket);
			if (same.size === 0) open.delete(address);
		});
	};
}

function outbound(plane: DataPlane, opened: AsyncDisposableStack): http.Server {
	let agent = agentOf(plane.tls);
	let endpoints = endpointsIn(plane.snapshot, 'httpsPort');
	plane.tls.onRenewal?.((renewed) => {
		agent = agentOf(renewed);
	});
	plane.onChange(() => {
		endpoints = endpointsIn(plane.snapshot, 'httpsPort');
	});
	opened.defer(() => agent.destroy());
	const failover = new Failover();
	return http.createServer(
		relay(async (exchange) => {
			const { request } = exchange;
			const refusal = refusalOfPages(request) ?? plane.self.lapse();
			if (refusal !== undefined) throw refusal;
			const [, service = '', rest = ''] = /^\/([^/?]*)\/?(.*)$/.exec(request.url ?? '') ?? [];
			const { policy } = plane.snapshot;
			const servername = `${service}.${policy.domain}`;
			const head = {
				method: request.method,
				path: `/${rest}`,
				// The proxy of the callee decides which claims it believes.
				headers: { ...forwardableHeaders(request.headers, () => true), host: servername },
			};
			return failover.forward(exchange, {
				service,
				endpoints: weighted(policy, service, endpoints.get(service) ?? []),
				open: ({ host, port }) => https.request({ ...head, host, port, servername, agent }),
			});
		}),
	);
}

/** A page in a browser on this machine must not call in the name of the program. */
function refusalOfPages({ headers }: http.IncomingMessage): FlotillaError | undefined {
	const isLocal = /^(?:127\.0\.0\.1|localhost)(?::\d+)?$/.test(headers.host ?? '');
	if (isLocal && (headers.origin ?? headers['sec-fetch-site']) === undefined) return undefined;
	return new FlotillaError(
		'FLOTILLA_FORBIDDEN',
		'The proxy takes requests for 127.0.0.1, and none of browsers.',
	);
}

/** Idle connections close before the server would close them. A resumed session would skip the check of the name. */
function agentOf({ certificate: cert, privateKey: key, authority: ca }: TlsOptions): https.Agent {
	return new https.Agent({
		cert,
		key,
		ca,
		rejectUnauthorized: true,
		keepAlive: true,
		timeout: 4_000,
		maxCachedSessions: 0,
	});
}

async function bind(
	server: http.Server,
	address: Address,
	opened: AsyncDisposableStack,
): Promise<number> {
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
