import type { TLSSocket } from 'node:tls';
import type { Verifier } from '@flotilla/gateway';
import type { Leaf, TrustStore } from './trust-store.ts';

/** The scope of every process of a mesh. Its other scopes are its services. */
export const memberScope = 'mesh:member';

/** Returns a function that identifies the client of a connection for each request. It throws like `identify`. */
export function clientsOf(
	trust: Pick<TrustStore, 'identify'>,
): (socket: TLSSocket) => Leaf | undefined {
	// Sockets of HTTP/2 are another object for each request, so the end of the handshake names the connection.
	const known = new Map<string, Leaf>();
	return (socket) => {
		const handshake = socket.getPeerFinished()?.toString('latin1');
		if (handshake === undefined) return undefined;
		let leaf = known.get(handshake);
		if (leaf === undefined) {
			const certificate = socket.getPeerX509Certificate();
			if (certificate === undefined) return undefined;
			leaf = trust.identify(certificate.toString());
			if (known.size >= CLIENTS_KEPT) known.clear();
			known.set(handshake, leaf);
		}
		const lapse = leaf.lapse();
		if (lapse !== undefined) throw lapse;
		return leaf;
	};
}

const CLIENTS_KEPT = 10_000;

/** Makes a gateway accept the certificates of a mesh, and no other credentials. */
export function certifiedClients(trust: Pick<TrustStore, 'identify'>): Verifier {
	const leafOf = clientsOf(trust);
	const clientOf = (socket: TLSSocket) => {
		const leaf = leafOf(socket);
		if (leaf === undefined) return undefined;
		const { name: subject, services, expiresAtMs } = leaf;
		return {
			principal: { subject, issuer: 'mesh', scopes: [memberScope, ...services], expiresAtMs },
		};
	};
	return Object.assign(async () => undefined, { certificate: { clientOf } });
}
