import { X509Certificate } from 'node:crypto';

const PREFIX = 'flotilla-join-1';

/** A join token also has the authorities, so that its holder can verify the control plane before it sends the secret. */
export function encodeJoinToken(secret: string, authorities: readonly string[]): string {
	const encoded = authorities.map((one) => new X509Certificate(one).raw.toString('base64url'));
	return [PREFIX, secret, ...encoded].join('.');
}

/** The authorities in a join token, as PEM; `undefined` for any other text. */
export function authoritiesIn(token: string): string | undefined {
	const [prefix, , ...encoded] = token.split('.');
	if (prefix !== PREFIX || encoded.length === 0) return undefined;
	try {
		return encoded.map((one) => new X509Certificate(Buffer.from(one, 'base64url'))).join('');
	} catch {
		return undefined;
	}
}
