import { base64url } from '../../context/base64url.ts';

/** The claims of a token (RFC 7519). Times are in seconds since 1970. */
export interface Claims {
	readonly iss: string;
	readonly aud: string;
	readonly sub: string;
	readonly tenant?: string;
	/** The granted scopes, separated by spaces. */
	readonly scope: string;
	readonly iat: number;
	readonly exp: number;
}

/**
 * Makes a JSON Web Token signed with Ed25519 (RFC 7515, RFC 8037).
 *
 * @param kid The id of the key, by which verifiers find the public one.
 * @param sign Signs with that key.
 */
export function signedToken(
	claims: Claims,
	kid: string,
	sign: (data: string) => Uint8Array,
): string {
	const header = { alg: 'EdDSA', typ: 'JWT', kid };
	const content = `${base64url(JSON.stringify(header))}.${base64url(JSON.stringify(claims))}`;
	return `${content}.${base64url(sign(content))}`;
}
