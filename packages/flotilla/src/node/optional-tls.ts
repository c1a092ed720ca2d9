import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { TlsOptions } from '../host/network.ts';
import { nodeLimits } from './limits.ts';
import { secureContext } from './tls-options.ts';

/** The type of the record with which every connection of TLS begins (RFC 8446, section 5.1). No method of HTTP does. */
const HANDSHAKE = 22;

/**
 * Lets one port speak TLS and plain text. The returned function hands a connection on after its first bytes, decrypted
 * if they begin a handshake.
 *
 * @param current Returns the certificate and its key, and another object after each renewal.
 */
export function optionalTls(
	current: () => TlsOptions,
): (socket: Socket, serve: (socket: Socket) => void) => void {
	const contextOf = (tls: TlsOptions) => ({ tls, context: secureContext(tls) });
	let last = contextOf(current());
	return (socket, serve) => {
		const end = (): void => void socket.destroy();
		socket.on('error', end).setTimeout(nodeLimits.operationsRequestTimeoutMs, end);
		socket.once('end', end).once('data', (first: Buffer) => {
			socket.off('end', end).setTimeout(0).off('timeout', end).pause().unshift(first);
			if (first[0] !== HANDSHAKE) {
				serve(socket);
				socket.resume();
				return;
			}
			if (last.tls !== current()) last = contextOf(current());
			serve(new TLSSocket(socket, { isServer: true, secureContext: last.context }));
		});
	};
}
