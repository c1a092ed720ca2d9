import type { Principal } from 'flotilla';
import { isTenant } from 'flotilla/internal';
import type { JSONWebKeySet, JWTPayload } from 'jose';
import { type ClaimRules, claimAt, claimsCheck } from './claims.ts';
import { type Grants, restrictionOf, unstatedBy } from './grants.ts';
import { checkProviderUrl, providerKeys } from './provider-keys.ts';
import { type Expiring, VerifiedTokens } from './verified-tokens.ts';
import type { Verifier } from './verifier.ts';

/** The trusted issuer, and the trusted claims of its tokens. */
export interface JwtOptions<Claims = Readonly<Record<string, unknown>>> extends Grants, ClaimRules {
	/** The required `iss` of tokens. */
	readonly issuer: string;
	/**
	 * Fetches the issuer's public keys, which are cached for ten minutes. Rejects when that fails; after five
	 * seconds without a response, it counts as failed. If omitted, `issuer` is the URL of an OpenID Connect provider, whose
	 * configuration says where its keys are.
	 */
	readonly keys?: () => Promise<JSONWebKeySet>;
	/**
	 * The allowed signature algorithms, which must be asymmetric. Default: EdDSA and ES256, and RS256 for a provider
	 * without `keys`, because most providers use it.
	 */
	readonly algorithms?: readonly JwtAlgorithm[];
	/** The claim with the scopes: a string of words, or a list of strings. Dots lead into objects. Default: `scope`. */
	readonly scopesClaim?: string;
	/**
	 * Returns the scopes of a genuine token, instead of `scopesClaim`. Its result is cached with the token. If it throws, the
	 * gateway responds with 503.
	 */
	readonly scopesOf?: (claims: Claims) => string | readonly string[] | undefined;
	/**
	 * The claim with the tenant; `tenant` by default, as in the tokens of `sessions`. A token without the claim has no tenant. A token
	 * is invalid if the claim is anything but a string of 1 to 255 characters. Dots lead into objects.
	 */
	readonly tenantClaim?: string;
	/** The tolerated difference from the issuer's clock in seconds, 0 to 300. Default: 5. */
	readonly clockToleranceSeconds?: number;
	/** Replaces the clock of the process, for tests. */
	readonly clock?: { wallMs(): number; monotonicMs(): number };
}

/** Allowed signature algorithms. All are asymmetric, so that the gateway cannot sign tokens. */
export type JwtAlgorithm =
	| 'EdDSA'
	| 'Ed25519'
	| 'ES256'
	| 'ES384'
	| 'ES512'
	| 'PS256'
	| 'PS384'
	| 'PS512'
	| 'RS256'
	| 'RS384'
	| 'RS512';

/**
 * Creates a verifier for JSON Web Tokens, after RFC 8725. Algorithms come from an allow-list and keys only
 * from the issuer: tokens with `jwk`, `jku`, `x5u` or critical extensions are rejected, and an expiry is
 * required. Valid tokens are cached for a minute, so a key that its issuer withdraws stays valid for at
 * most eleven minutes. When the issuer does not respond, its keys are used for up to an hour.
 */
export function jwt<Claims = Readonly<Record<string, unknown>>>(
	options: JwtOptions<Claims>,
): Verifier {
	const {
		issuer,
		audience,
		scopesClaim = 'scope',
		tenantClaim = 'tenant',
		clock = systemClock,
	} = options;
	const tolerance = options.clockToleranceSeconds ?? 5;
	if (!(tolerance >= 0 && tolerance <= 300)) {
		throw new TypeError(`clockToleranceSeconds is ${tolerance}, but must be 0 to 300.`);
	}
	const isProvider = options.keys === undefined;
	// Also for a variable that is unset or empty: the claim would not be checked.
	if (typeof issuer !== 'string' || issuer === '') throw new TypeError('jwt() needs an issuer.');
	const audiences = [audience].flat();
	if (audiences.length === 0 || audiences.some((one) => typeof one !== 'string' || one === '')) {
		const ofSessions = isProvider
			? ''
			: ` For tokens of \`sessions\`, add \`audience: '${issuer}'\`.`;
		throw new TypeError(
			`${issuer} may have tokens for other systems, too: jwt() needs your audience.${ofSessions}`,
		);
	}
	if (options.scopesOf !== undefined && options.scopesClaim !== undefined)
		throw new TypeError('jwt() takes either scopesClaim or scopesOf.');
	const hasClaims = claimsCheck(options);
	if (isProvider) checkProviderUrl(issuer);
	const usual = ['EdDSA', 'Ed25519', 'ES256', ...(isProvider ? ['RS256'] : [])];
	const algorithms: string[] = [...(options.algorithms ?? usual)];
	const symmetric = algorithms.find((one) => !/^(?:Ed25519|EdDSA|(?:ES|PS|RS)\d+)$/.test(one));
	if (symmetric !== undefined) throw new TypeError(`The algorithm ${symmetric} is not asymmetric.`);
	const name = `jwt() of '${issuer}'`;
	const restrict = restrictionOf(name, options);
	const keys = options.keys ?? (() => providerKeys(issuer));
	// Only a gateway that verifies tokens loads jose.
	const checker = import('./token-checker.ts').then(({ tokenChecker }) =>
		tokenChecker({ issuer, algorithms, toleranceSeconds: tolerance, keys, clock }),
	);
	const verified = new VerifiedTokens(clock);
	const holderOf = (payload: JWTPayload): Expiring | undefined => {
		// Such as 1e309, which is infinite and would never expire.
		if (!Number.isSafeInteger(Math.ceil(payload.exp as number))) return undefined;
		if (!hasClaims(payload)) return undefined;
		const principal = principalOf(payload, issuer, tenantClaim);
		if (principal === undefined) return undefined;
		const expiresAtMs = ((payload.exp as number) + tolerance) * 1_000;
		const scopes = options.scopesOf
			? options.scopesOf(payload as Claims)
			: claimAt(payload, scopesClaim);
		return restrict({ ...principal, scopes: scopesOf(scopes), expiresAtMs });
	};
	/** Examines a token, and returns its holder if it is genuine. */
	const examine = async (token: string): Promise<CheckedToken | undefined> => {
		const genuine = await (await checker)(token);
		return genuine && { holder: holderOf(genuine.payload), hasExpired: genuine.hasExpired };
	};
	const verify = async (token: string): Promise<Expiring | undefined> => {
		const known = verified.find(token);
		if (known !== undefined) return known;
		const { holder, hasExpired = true } = (await examine(token)) ?? {};
		if (holder === undefined || hasExpired) return undefined;
		verified.add(token, holder);
		return holder;
	};
	const expired = async (token: string): Promise<Expiring | undefined> => {
		const { holder, hasExpired = false } = (await examine(token)) ?? {};
		return hasExpired ? holder : undefined;
	};
	return Object.assign(verify, { expired, unstated: unstatedBy(name, options) });
}

interface CheckedToken {
	readonly holder: Expiring | undefined;
	readonly hasExpired: boolean;
}

const systemClock = { wallMs: () => Date.now(), monotonicMs: () => performance.now() };

function principalOf(
	payload: JWTPayload,
	issuer: string,
	tenantClaim: string,
): Omit<Principal, 'scopes'> | undefined {
	const { sub } = payload;
	if (typeof sub !== 'string' || sub.length < 1 || sub.length > 255) return undefined;
	const tenant = claimAt(payload, tenantClaim);
	if (tenant === undefined) return { subject: sub, issuer };
	// Without its tenant, the caller would share an identity with callers of other tenants.
	return isTenant(tenant) ? { subject: sub, issuer, tenant } : undefined;
}

function scopesOf(claim: unknown): readonly string[] {
	const named: unknown = typeof claim === 'string' ? claim.split(' ') : claim;
	if (!Array.isArray(named)) return [];
	return named.filter((scope): scope is string => typeof scope === 'string' && scope !== '');
}
