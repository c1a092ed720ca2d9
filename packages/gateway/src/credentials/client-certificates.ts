import type { TLSSocket } from 'node:tls';
import { alternativeNames } from 'flotilla/internal';
import { throwInvalidOptions } from '../rejections.ts';
import type { CertifiedClient, Verifier } from './verifier.ts';

/** The clients that have certificates. */
export interface ClientCertificatesOptions {
	/** The PEM file of the authority that signs the certificates of clients. */
	readonly authority: string;
	/**
	 * The scopes of each client, by a name in its certificate (a DNS name, a URI or an address of mail):
	 * `{ 'spiffe://shop/warehouse': ['stock'] }`. The gateway rejects other certificates of the authority.
	 */
	readonly scopes: Readonly<Record<string, readonly string[]>>;
	/** The tenants of clients, by their names in `scopes`. A client that is not listed has no tenant. */
	readonly tenants?: Readonly<Record<string, string>>;
}

/**
 * Creates a verifier for the certificates of clients (mutual TLS). Needs the option `tls` of the gateway. A client
 * without a certificate can use another credential, or call public operations.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: `tenants` has a name that `scopes` lacks.
 * @example
 * clientCertificates({ authority: 'clients.pem', scopes: { 'warehouse.example': ['stock'] } })
 */
export function clientCertificates(options: ClientCertificatesOptions): Verifier {
	const { authority, scopes } = options;
	const tenants = new Map(Object.entries(options.tenants ?? {}));
	const unknown = tenants.keys().find((name) => !Object.hasOwn(scopes, name));
	if (unknown !== undefined) {
		throwInvalidOptions(`clientCertificates() has a tenant for '${unknown}', but no scopes`);
	}
	const known = new WeakMap<TLSSocket, CertifiedClient | undefined>();
	const clientOf = (socket: TLSSocket): CertifiedClient | undefined => {
		// A certificate cannot change during a connection, and parsing it costs more than a request.
		if (!known.has(socket)) known.set(socket, certifiedClient(socket, scopes, tenants));
		const client = known.get(socket);
		const hasExpired = Number(client?.principal?.expiresAtMs) < Date.now();
		return hasExpired ? { principal: undefined } : client;
	};
	return Object.assign(async () => undefined, {
		certificate: { authority, clientOf },
		unstated: [],
	});
}

function certifiedClient(
	socket: TLSSocket,
	scopes: ClientCertificatesOptions['scopes'],
	tenants: ReadonlyMap<string, string>,
): CertifiedClient | undefined {
	const certificate = socket.getPeerX509Certificate();
	if (certificate === undefined) return undefined;
	const names = alternativeNames(certificate.subjectAltName).map((name) =>
		name.replace(/^(?:DNS|URI|email):/, ''),
	);
	const subject = names.find((name) => Object.hasOwn(scopes, name));
	if (subject === undefined || !socket.authorized) return { principal: undefined };
	const expiresAtMs = Date.parse(certificate.validTo);
	const tenant = tenants.get(subject);
	return {
		principal: {
			subject,
			issuer: 'client certificate',
			...(tenant !== undefined && { tenant }),
			scopes: scopes[subject] ?? [],
			expiresAtMs,
		},
	};
}
