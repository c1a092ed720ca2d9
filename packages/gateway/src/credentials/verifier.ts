import { hash, timingSafeEqual } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import type { Principal } from 'flotilla';
import { FlotillaError } from 'flotilla';
import { throwInvalidOptions } from '../rejections.ts';
import { type Grants, restrictionOf, unstatedBy } from './grants.ts';
import type { OrganizationNames, VerifierRequest } from './verifier-request.ts';

/** The principal of a token, an API key or a certificate. */
export interface Verified extends Principal {
	/**
	 * When the credential expires, in milliseconds since 1970. Event streams that it has opened end then. If omitted,
	 * they continue as long as the client reads them.
	 */
	readonly expiresAtMs?: number;
	/** The digest of a bearer token that is an API key, by which rates count it. */
	readonly apiKeyDigest?: string;
}

type Find = (credential: string, request?: VerifierRequest) => Promise<Verified | undefined>;

/** Verifies the credentials of requests: bearer tokens, and others if it has a member for them. */
export interface Verifier {
	/**
	 * Returns the principal of a bearer token; `undefined` when the token is invalid. Rejects only when it
	 * cannot verify tokens now: the gateway then responds with 503.
	 *
	 * @param request Absent when the console asks. The gateway caches no result.
	 */
	(token: string, request?: VerifierRequest): Promise<Verified | undefined>;
	/**
	 * Returns the principal of a token that is genuine and has expired; `undefined` for any other. Its holder
	 * may still get the result of a command that it sent before; without this function, it may not.
	 */
	readonly expired?: (token: string, request?: VerifierRequest) => Promise<Verified | undefined>;
	/**
	 * Returns the principal of an API key by its digest: the SHA-256 as 64 hexadecimal digits. Without this
	 * function, the header `X-API-Key` means nothing.
	 */
	readonly apiKey?: (digest: string, request?: VerifierRequest) => Promise<Verified | undefined>;
	/** Verifies the certificates of clients; made by `clientCertificates`. */
	readonly certificate?: CertificateVerifier;
	/** Returns the principal of a request without credentials; `undefined` if it stays a guest. Made by `loopback`. */
	readonly guest?: (request: GuestRequest) => Verified | undefined;
	/** The cookies that have its tokens, beside those that the contracts name. They get the same defence against forged requests. */
	readonly cookieNames?: readonly string[];
	/** Where requests name their organization. Made by `organizations`. */
	readonly organizations?: OrganizationNames;
	/** Describes each of its issuers that has not stated its tenants and scopes. Without this member, it has stated neither. */
	readonly unstated?: readonly string[];
}

/** A request without credentials. */
export interface GuestRequest {
	/** The IP address at the other end of its connection. */
	readonly address: string;
	/** By names in lower case. */
	readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
}

/** Verifies the certificates of clients. */
export interface CertificateVerifier {
	/** The PEM file of the authority that signs them; absent when `tls` has the authority. */
	readonly authority?: string;
	/** Returns the client of a connection; `undefined` if it has shown no certificate. */
	readonly clientOf: (socket: TLSSocket) => CertifiedClient | undefined;
}

/** A client that has shown a certificate. */
export interface CertifiedClient {
	/** `undefined` if its certificate is not accepted. */
	readonly principal: Verified | undefined;
}

/**
 * Creates a verifier for a single token with a fixed principal, such as an operator's. The comparison takes
 * constant time.
 *
 * @param options.token The token, at least 16 characters; or its SHA-256 as 64 hexadecimal digits, so that
 *   the configuration contains no secret.
 */
export function bearerToken(
	options: { readonly principal: Principal } & (
		| { readonly token: string }
		| { readonly digest: string }
	),
): Verifier {
	const digest = 'token' in options ? hash('sha256', options.token) : options.digest;
	const wanted = Buffer.from(digest, 'hex');
	if (('token' in options && options.token.length < 16) || wanted.length !== 32) {
		throw new FlotillaError(
			'FLOTILLA_CONFIGURATION',
			'A bearer token needs at least 16 characters, and its digest 64 hexadecimal digits.',
		);
	}
	const { principal } = options;
	// A new buffer for each digest would cost more than the hash.
	const given = Buffer.alloc(wanted.length);
	const verify = async (token: string): Promise<Verified | undefined> => {
		given.write(hash('sha256', token), 'hex');
		return timingSafeEqual(given, wanted) ? principal : undefined;
	};
	return Object.assign(verify, { unstated: [] });
}

/**
 * States the tenants and scopes that a verifier of your own may grant, and holds it to them.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a member of `grants` is neither a list nor `'all'`.
 * @example
 * granting({ tenants: ['globex'], scopes: ['user'] }, (token) => partner.verify(token))
 */
export function granting(grants: Required<Grants>, verify: Verifier): Verifier {
	return restricted('granting()', grants, verify);
}

/** @param issuer Names the verifier in errors. */
export function restricted(issuer: string, grants: Grants, verify: Verifier): Verifier {
	const restrict = restrictionOf(issuer, grants);
	const { certificate, guest } = verify;
	const clientOf: CertificateVerifier['clientOf'] = (socket) => {
		const client = certificate?.clientOf(socket);
		return client && { principal: restrict(client.principal) };
	};
	return Object.assign(changingPrincipals(verify, restrict), {
		...(certificate && { certificate: { ...certificate, clientOf } }),
		...(guest && { guest: (request: GuestRequest) => restrict(guest(request)) }),
		unstated: unstatedBy(issuer, grants),
	});
}

/** Returns a verifier that changes the principals of tokens and API keys, and has the other members of `verify`. */
export function changingPrincipals(
	verify: Verifier,
	change: (
		principal: Verified,
		request?: VerifierRequest,
	) => Verified | undefined | Promise<Verified>,
): Verifier {
	const changing =
		(find: Find): Find =>
		async (credential, request) => {
			const principal = await find(credential, request);
			return principal && change(principal, request);
		};
	const { expired, apiKey } = verify;
	return Object.assign(changing(verify), {
		...verify,
		...(expired && { expired: changing(expired) }),
		...(apiKey && { apiKey: changing(apiKey) }),
	});
}

/**
 * Combines verifiers: asks one after another until one accepts the credential. Each must state its tenants and scopes,
 * or one could act for the users of another. `bearerToken` and `clientCertificates` do so by their principals.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: one of several verifiers has not stated both.
 * @example
 * credentials(
 * 	jwt({ issuer, audience, tenants: ['globex'], scopes: ['user'] }),
 * 	apiKeys({ find: (digest) => keys.find({ digest }), tenants: 'all', scopes: ['stock'] }),
 * )
 */
export function credentials(...verifiers: readonly Verifier[]): Verifier {
	const expired = verifiers.flatMap((verify) => verify.expired ?? []);
	const apiKey = verifiers.flatMap((verify) => verify.apiKey ?? []);
	const [certificate, another] = verifiers.flatMap((verify) => verify.certificate ?? []);
	const [guest] = verifiers.flatMap((verify) => verify.guest ?? []);
	// With two authorities, one could sign the names of the other.
	if (another !== undefined)
		throw new TypeError('Only one authority can sign client certificates.');
	const [organizations, others] = verifiers.flatMap((verify) => verify.organizations ?? []);
	if (others !== undefined)
		throwInvalidOptions('organizations() is used twice. Put credentials() inside of one');
	const unstated = verifiers.flatMap(
		(verify) =>
			verify.unstated ?? 'a verifier of your own lacks granting({ tenants, scopes }, verifier)',
	);
	if (verifiers.length > 1 && unstated.length > 0) {
		throwInvalidOptions(
			`each of several issuers must state what it may grant, but ${unstated.join(', and ')}. Give each a list, or 'all'; an app without tenants writes \`tenants: []\``,
		);
	}
	return Object.assign(firstOf(verifiers), {
		unstated,
		expired: firstOf(expired),
		cookieNames: verifiers.flatMap((verify) => verify.cookieNames ?? []),
		...(apiKey.length > 0 && { apiKey: firstOf(apiKey) }),
		...(certificate && { certificate }),
		...(guest && { guest }),
		...(organizations && { organizations }),
	});
}

function firstOf(verifiers: readonly Find[]): Find {
	return async (credential, request) => {
		let failure: { readonly cause: unknown } | undefined;
		for (const verify of verifiers) {
			try {
				const principal = await verify(credential, request);
				if (principal !== undefined) return principal;
			} catch (cause) {
				failure ??= { cause };
			}
		}
		// The verifier that failed might have accepted the credential.
		if (failure !== undefined) throw failure.cause;
		return undefined;
	};
}
