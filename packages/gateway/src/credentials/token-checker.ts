import { isFlotillaError } from 'flotilla';
import { errors, type JSONWebKeySet, type JWTPayload, jwtVerify } from 'jose';
import { KeySet, type KeySetClock } from './key-set.ts';

interface TokenRules {
	readonly issuer: string;
	readonly algorithms: string[];
	readonly toleranceSeconds: number;
	readonly keys: () => Promise<JSONWebKeySet>;
	readonly clock: KeySetClock & { wallMs(): number };
}

interface GenuineToken {
	readonly payload: JWTPayload;
	readonly hasExpired: boolean;
}

/**
 * Returns a function that checks the header, the signature and the issuer and times of a JSON Web Token. It resolves with
 * `undefined` for an invalid token, and rejects with `FLOTILLA_UNAVAILABLE` while the issuer provides no keys.
 */
export function tokenChecker(
	rules: TokenRules,
): (token: string) => Promise<GenuineToken | undefined> {
	const { issuer, algorithms, toleranceSeconds, clock } = rules;
	const keys = new KeySet(rules.keys, clock);
	return async (token) => {
		if (!hasPlainHeader(token)) return undefined;
		try {
			const { payload } = await jwtVerify(token, keys.find, {
				issuer,
				algorithms,
				clockTolerance: toleranceSeconds,
				currentDate: new Date(clock.wallMs()),
				requiredClaims: ['exp', 'iss', 'sub'],
			});
			return { payload, hasExpired: false };
		} catch (error) {
			// Without keys, the token may still be valid. Any other error is the token's fault.
			if (isFlotillaError(error)) throw error;
			if (!(error instanceof errors.JWTExpired)) return undefined;
			// The expiry is checked last, so everything else is right.
			return { payload: error.payload, hasExpired: true };
		}
	};
}

/** Header members that would let the token choose its key or change its meaning. */
const forbiddenMembers = ['jwk', 'jku', 'x5u', 'x5c', 'crit', 'b64', 'zip'] as const;
const acceptedTypes = new Set<unknown>([undefined, 'jwt', 'at+jwt', 'application/at+jwt']);

/** Whether the header has only expected members, and every part is canonical base64url. */
function hasPlainHeader(token: string): boolean {
	const parts = token.split('.');
	if (parts.length !== 3 || !parts.every(isCanonical)) return false;
	try {
		const header = JSON.parse(Buffer.from(parts[0] ?? '', 'base64url').toString('utf8'));
		if (typeof header !== 'object' || header === null) return false;
		if (forbiddenMembers.some((member) => Object.hasOwn(header, member))) return false;
		// Tokens of the same issuer for other purposes have another type (RFC 8725, section 3.11).
		return acceptedTypes.has(
			typeof header.typ === 'string' ? header.typ.toLowerCase() : header.typ,
		);
	} catch {
		return false;
	}
}

function isCanonical(part: string): boolean {
	return part !== '' && Buffer.from(part, 'base64url').toString('base64url') === part;
}
