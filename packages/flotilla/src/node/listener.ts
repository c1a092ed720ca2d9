import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { TLSSocket, Server as TlsServer } from 'node:tls';
import { hostLimits } from '../host/limits.ts';
import type { ByteStream, Listener, ListenOptions } from '../host/network.ts';
import { bind } from './bind.ts';
import { SocketStream } from './byte-stream.ts';
import { nodeTls } from './node-tls.ts';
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
		tls === undefined ? createServer() : boundHandshakes(nodeTls().createServer(listeningTls(tls)));
	await bind(server, options);
	const end = tls?.onRenewal?.((next) =>
		(server as TlsServer).setSecureContext(listeningTls(next)),
	);
	if (end !== undefined) server.once('close', end);
	server.on(tls === undefined ? 'connection' : 'secureConnection', (socket: Socket) => {
		const remote = remoteAddress(socket);
		const peer = tls === undefined ? undefined : peerIdentity(socket as TLSSocket);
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
	// Node.js does not expose which TCP socket is below a TLS socket.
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

function ignore(): void {}
