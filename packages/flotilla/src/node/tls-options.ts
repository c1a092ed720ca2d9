import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type {
	ConnectionOptions,
	PeerCertificate,
	SecureContext,
	TlsOptions as ServerOptions,
} from 'node:tls';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { TlsOptions } from '../host/network.ts';
import { nodeTls } from './node-tls.ts';
import { alternativeNames } from './peer-identity.ts';

/** A handshake takes a few round trips. A slower client would occupy a connection for nothing. */
const handshakeTimeoutMs = 10_000;

/**
 * Makes the options for the listening side. With `authority`, the handshake rejects clients without
 * a certificate signed by it.
 */
export function listeningTls(tls: TlsOptions): ServerOptions {
	if (tls.certificate === undefined || tls.privateKey === undefined) {
		throw unusable('a listener needs a certificate and its private key', undefined);
	}
	// Only checks the options: the server creates its own context.
	secureContext(tls);
	return {
		handshakeTimeout: handshakeTimeoutMs,
		requestCert: tls.authority !== undefined,
		rejectUnauthorized: true,
		...pemOptions(tls),
	};
}

/**
 * Makes the options for the connecting side. Always verifies the server's certificate, even if
 * `NODE_TLS_REJECT_UNAUTHORIZED` is 0.
 */
export function connectingTls(tls: TlsOptions, host: string): ConnectionOptions {
	const name = tls.serverName ?? host;
	const isDomainName = isIP(name) === 0 && !isUri(name);
	return {
		secureContext: secureContext(tls),
		rejectUnauthorized: true,
		// The server name indication must be a domain name (RFC 6066, section 3).
		...(isDomainName && { servername: name }),
		checkServerIdentity: (_host: string, certificate: PeerCertificate) =>
			isUri(name) ? checkUri(name, certificate) : nodeTls().checkServerIdentity(name, certificate),
	};
}

function isUri(name: string): boolean {
	return name.includes('://');
}

/** Verifies a URI name (SPIFFE X.509-SVID, section 2), which Node.js does not support. */
function checkUri(name: string, certificate: PeerCertificate): Error | undefined {
	const names = alternativeNames(certificate.subjectaltname);
	if (names.includes(`URI:${name}`)) return undefined;
	if (name.endsWith('/') && names.some((one) => one.startsWith(`URI:${name}`))) return undefined;
	return new Error(`the certificate is for ${names.join(', ') || 'no name'}, not for ${name}`);
}

function pemOptions(tls: TlsOptions): { cert?: string; key?: string; ca?: string } {
	return {
		...(tls.certificate !== undefined && { cert: tls.certificate }),
		...(tls.privateKey !== undefined && { key: tls.privateKey }),
		...(tls.authority !== undefined && { ca: tls.authority }),
	};
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a PEM string is malformed, or the key is not that of the certificate. */
export function secureContext(tls: TlsOptions): SecureContext {
	if ((tls.certificate === undefined) !== (tls.privateKey === undefined)) {
		throw unusable('a certificate and its private key go together', undefined);
	}
	try {
		// OpenSSL ignores an invalid authority, and then trusts no certificate.
		if (tls.authority !== undefined) new X509Certificate(tls.authority);
		return nodeTls().createSecureContext(pemOptions(tls));
	} catch (error) {
		throw unusable((error as Error).message, error);
	}
}

/**
 * Makes the error for invalid TLS options. It never contains keys or certificates, only OpenSSL's
 * reason.
 */
function unusable(reason: string, cause: unknown): FlotillaError {
	return new FlotillaError('FLOTILLA_CONFIGURATION', `The TLS options cannot be used: ${reason}.`, {
		...(cause !== undefined && { cause }),
	});
}
