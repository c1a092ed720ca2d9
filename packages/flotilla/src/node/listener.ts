import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer, TLSSocket, type Server as TlsServer } from 'node:tls';
import type { ErrorCode } from '../errors/error-table.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { hostLimits } from '../host/limits.ts';
import type { Address, ByteStream, Listener, ListenOptions } from '../host/network.ts';
import { SocketStream } from './byte-stream.ts';
import { peerIdentity } from './peer-identity.ts';
import { remoteAddress } from './remote-address.ts';
import { listeningTls } from './tls-options.ts';

/** Binds an address and passes every connection to `accept`, with TLS after the handshake. */
export async function listen(
	options: ListenOptions,
	accept: (stream: ByteStream) => void,
): Promise<Listener> {
	const { tls } = options;
	const server =
		tls === undefined ? createServer() : boundHandshakes(createTlsServer(listeningTls(tls)));
	await bind(server, options);
	const end = tls?.onRenewal?.((next) =>
		(server as TlsServer).setSecureContext(listeningTls(next)),
	);
	if (end !== undefined) server.once('close', end);
	server.on(tls === undefined ? 'connection' : 'secureConnection', (socket: Socket) => {
		const remote = remoteAddress(socket);
		const peer = socket instanceof TLSSocket ? peerIdentity(socket) : undefined;
		const isMutual = tls?.authority !== undefined;
		const proved = !isMutual || (peer !== undefined && (socket as TLSSocket).authorized);
		// The connection ended before it could be checked, or its handshake ended after the listener
		// closed.
		if (!server.listening || remote === undefined || !proved) {
			socket.on('error', ignore);
			socket.destroy();
			return;
		}
		const stream = new SocketStream(socket, remote, peer);
		try {
			accept(stream);
		} finally {
			// The stream has no owner that would close it.
			if (!stream.started) stream.destroy();
		}
	});
	const { address, port } = server.address() as AddressInfo;
	return {
		address: { host: address, port },
		async close() {
			// The port is free when this returns. The callback would wait for the last connection.
			if (server.listening) server.close();
		},
	};
}

/** Closes the oldest connection beyond the limit of handshakes, and each one whose handshake is late. */
function boundHandshakes(server: TlsServer): TlsServer {
	// Node.js does not tell which TCP socket is below a TLS socket.
	const nameOf = (one: Socket): string =>
		`${one.localAddress} ${one.remoteAddress} ${one.remotePort}`;
	const begun = new Map<string, Socket>();
	server.on('connection', (socket: Socket) => {
		const name = nameOf(socket);
		begun.set(
			name,
			socket.once('close', () => begun.delete(name)),
		);
		for (const [oldestName, oldest] of begun) {
			if (begun.size <= hostLimits.pendingHandshakes) return;
			begun.delete(oldestName);
			oldest.destroy();
		}
	});
	server.on('secureConnection', (socket) => begun.delete(nameOf(socket)));
	return server.on('tlsClientError', (_, socket) => socket.destroy());
}

/** @throws {FlotillaError} `FLOTILLA_ADDRESS_IN_USE` or `FLOTILLA_ADDRESS_UNAVAILABLE` */
export async function bind(server: Server, { host, port }: Address): Promise<void> {
	const listening = once(server.listen({ host, port, exclusive: true }), 'listening');
	await listening.catch((error) => Promise.reject(bindError(error, { host, port })));
	// For example too many open files. This costs one connection, but must not end the process.
	server.on('error', ignore);
}

/** Converts the error of a server that could not bind its address. */
export function bindError(error: NodeJS.ErrnoException, { host, port }: Address): FlotillaError {
	const code: ErrorCode =
		error.code === 'EADDRINUSE' ? 'FLOTILLA_ADDRESS_IN_USE' : 'FLOTILLA_ADDRESS_UNAVAILABLE';
	return new FlotillaError(code, `Could not listen on ${host}:${port}: ${error.message}.`, {
		details: { host, port },
		cause: error,
	});
}

function ignore(): void {}
