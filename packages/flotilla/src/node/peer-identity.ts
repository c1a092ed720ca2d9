import type { TLSSocket } from 'node:tls';
import type { PeerIdentity } from '../host/network.ts';

/** Reads the identity from the certificate of the other side; `undefined` if it sent none. */
export function peerIdentity(socket: TLSSocket): PeerIdentity | undefined {
	const certificate = socket.getPeerX509Certificate();
	if (certificate === undefined) return undefined;
	return {
		names: alternativeNames(certificate.subjectAltName),
		fingerprint: certificate.fingerprint256.replaceAll(':', '').toLowerCase(),
		certificate: certificate.toString(),
	};
}

/**
 * Splits the text form of subject alternative names, such as `DNS:a.example, URI:spiffe://b/c`.
 *
 * A name may contain commas, so one name could look like two: `URI:x, URI:spiffe://shop/admin`
 * (CVE-2021-44532). Node.js writes such a name as a JSON string, so splitting at commas outside of
 * quotes is exact. Text in any other form yields no names.
 */
export function alternativeNames(text: string | undefined): readonly string[] {
	if (text === undefined) return [];
	const names: string[] = [];
	const pattern = /([A-Za-z ]+):("(?:[^"\\]|\\.)*"|[^",]*)(?:, |$)/y;
	while (pattern.lastIndex < text.length) {
		const match = pattern.exec(text);
		if (match === null) return [];
		const [, kind, written = ''] = match;
		const value = written.startsWith('"') ? unquote(written) : written;
		if (value === undefined) return [];
		names.push(`${kind}:${value}`);
	}
	return names;
}

/** Parses a quoted name. Never throws, because the text comes from the other side. */
function unquote(text: string): string | undefined {
	try {
		return JSON.parse(text) as string;
	} catch {
		return undefined;
	}
}
