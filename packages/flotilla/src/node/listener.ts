import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer, TLSSocket, Server as TlsServer } from 'node:tls';
import type { ErrorCode } from '../errors/error-table.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Address, ByteStream, Listener, ListenOptions } from '../host/network.ts';
import { limits } from '../limits.ts';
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
	return new NodeListener(server, { mutual: tls?.authority !== undefined, accept });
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
			if (begun.size <= limits.handshakesAtOnce) return;
			begun.delete(oldestName);
			oldest.destroy();
		}
	});
	server.on('secureConnection', (socket) => begun.delete(nameOf(socket)));
	return server.on('tlsClientError', (_, socket) => socket.destroy());
}

class NodeListener implements Listener {
	readonly address: Address;
	readonly #server: Server;
	readonly #mutual: boolean;
	readonly #accept: (stream: ByteStream) => void;
	#closed = false;

	constructor(
		server: Server,
		options: { readonly mutual: boolean; readonly accept: (stream: ByteStream) => void },
	) {
		const { address, port } = server.address() as AddressInfo;
		this.address = { host: address, port };
		this.#server = server;
		this.#mutual = options.mutual;
		this.#accept = options.accept;
		const connected = server instanceof TlsServer ? 'secureConnection' : 'connection';
		server.on(connected, (socket: Socket) => this.#onConnection(socket));
	}

	async close(): Promise<void> {
		if (this.#closed) return;
		this.#closed = true;
		// The port is free when this returns. The callback would wait for the last connection.
		this.#server.close();
	}

	#onConnection(socket: Socket): void {
		const remote = remoteAddress(socket);
		const peer = socket instanceof TLSSocket ? peerIdentity(socket) : undefined;
		const proved = !this.#mutual || (peer !== undefined && (socket as TLSSocket).authorized);
		// The connection ended before it could be checked, or its handshake ended after the listener
		// closed.
		if (this.#closed || remote === undefined || !proved) {
			socket.on('error', ignore);
			socket.destroy();
			return;
		}
		const stream = new SocketStream(socket, remote, peer);
		try {
			this.#accept(stream);
		} finally {
			// The stream has no owner that would close it.
			if (!stream.started) stream.destroy();
		}
	}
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
