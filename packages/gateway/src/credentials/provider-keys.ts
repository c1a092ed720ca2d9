import type { JSONWebKeySet } from 'jose';
import { fixedLimits } from '../limits.ts';

/** @throws {TypeError} The issuer is no URL, or anybody on the way to it could replace its keys. */
export function checkProviderUrl(issuer: string): void {
	const { protocol, hostname = '' } = URL.parse(issuer) ?? {};
	const isLoopback = ['localhost', '127.0.0.1', '[::1]'].includes(hostname);
	if (protocol === 'https:' || (protocol === 'http:' && isLoopback)) return;
	throw new TypeError(
		`jwt() cannot fetch the keys of '${issuer}' safely. Name an issuer with https:, or pass \`keys\`.`,
	);
}

/**
 * Fetches the public keys of an OpenID Connect provider.
 *
 * @param issuer The URL of the provider, as in its tokens.
 * @see https://openid.net/specs/openid-connect-discovery-1_0.html#ProviderConfig
 */
export async function providerKeys(issuer: string): Promise<JSONWebKeySet> {
	const configuration = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
	const { issuer: named, jwks_uri: place } = (await jsonAt(configuration)) as {
		readonly issuer?: unknown;
		readonly jwks_uri?: unknown;
	};
	if (named !== issuer) throw new Error(`${configuration} is that of the issuer '${named}'`);
	const url = String(place);
	// Otherwise anybody on the way could sign tokens.
	if (issuer.startsWith('https:') && !url.startsWith('https:')) {
		throw new Error(`the keys of ${issuer} are at ${url}, which is not encrypted`);
	}
	return (await jsonAt(url)) as JSONWebKeySet;
}

async function jsonAt(url: string): Promise<unknown> {
	const signal = AbortSignal.timeout(fixedLimits.providerTimeoutMs);
	const response = await fetch(url, { signal, redirect: 'error' });
	if (!response.ok) throw new Error(`${url} responded with status ${response.status}`);
	const chunks: Uint8Array[] = [];
	let sizeBytes = 0;
	for await (const chunk of response.body ?? []) {
		sizeBytes += chunk.length;
		if (sizeBytes > fixedLimits.providerResponseBytes) {
			throw new Error(`${url} responded with more than ${fixedLimits.providerResponseBytes} bytes`);
		}
		chunks.push(chunk);
	}
	return JSON.parse(new TextDecoder().decode(Buffer.concat(chunks)));
}
