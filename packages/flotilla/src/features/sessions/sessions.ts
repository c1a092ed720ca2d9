import type { Reader, Writer } from '../../database/session/session.ts';
import type { PublicKey } from '../../host/cryptography.ts';

/** The sessions of users, in the database of the service that signs them in. */
export interface Sessions {
	/**
	 * Begins a session that lasts for the limit `sessionTtlMs` (30 days by default). Check the password first. A user keeps
	 * the newest `sessionsPerUser` sessions in each tenant.
	 *
	 * @param user.subject The id of the user, which becomes the `subject` of the principal.
	 * @param user.scopes What the user may do: the values that `auth` has in contracts. They stay the same for the
	 *   whole session, so end the sessions of a user whose scopes change.
	 * @param user.tenant The tenant for which the user works in this session: the claim `tenant` of its tokens. Check
	 *   that the user belongs to it. A user who switches to another tenant begins another session.
	 * @throws {TypeError} A scope contains a space, or the tenant is not a string of 1 to 255 characters.
	 */
	begin(
		t: Writer,
		user: {
			readonly subject: string;
			readonly tenant?: string | undefined;
			readonly scopes: readonly string[];
		},
	): Promise<SessionTokens>;

	/**
	 * Exchanges a refresh token for new tokens. Returns no tokens if the session has ended.
	 *
	 * Each refresh token is replaced by its successor, at most every 30 seconds. For as long it may come again, and gets
	 * the same successor: a response can get lost, and two tabs can ask at once. If it comes later, somebody has stolen it
	 * or its successor, so the session ends.
	 */
	renew(t: Writer, refreshToken: string | undefined): Promise<Partial<SessionTokens>>;

	/**
	 * Ends the session of a refresh token, also of an earlier one. Its last access token remains valid until it expires,
	 * for `accessTokenTtlMs` at most. Does nothing if the session has ended.
	 */
	end(t: Writer, refreshToken: string | undefined): Promise<void>;

	/**
	 * Ends all sessions of a user, as after a change of the password; with the same delay as `end`.
	 *
	 * @param options.tenant Ends only those in this tenant, as when the user leaves it. By default, those in all tenants.
	 */
	endAll(
		t: Writer,
		subject: string,
		options?: { readonly tenant?: string | undefined },
	): Promise<void>;

	/** Returns the public keys that verify the access tokens; none before the first session or `prepareKeys`. */
	keys(t: Reader): Promise<KeySet>;

	/** Returns the public keys, after making those that are missing or due. */
	prepareKeys(t: Writer): Promise<KeySet>;
}

/** The tokens of a session. Neither must be stored as the recorded result of a command: set `idempotent`. */
export interface SessionTokens {
	/** The access token, a signed JSON Web Token that is valid for the limit `accessTokenTtlMs` (10 minutes by default). */
	readonly token: string;
	/** The secret that `renew` exchanges for new tokens. Keep it from scripts: in a cookie. */
	readonly refreshToken: string;
}

/** Public keys (RFC 7517), as `jwt` of the gateway takes them. */
export interface KeySet {
	readonly keys: VerificationKey[];
}

/** How the access tokens of a service are recognised. */
export interface SessionOptions {
	/** The `iss` of the tokens: the `issuer` that `jwt` of the gateway requires. */
	readonly issuer: string;
	/** The `aud` of the tokens: the `audience` that `jwt` requires. Default: the issuer. */
	readonly audience?: string;
}

/** A JSON Web Key that verifies tokens (RFC 7517, RFC 8037). */
export interface VerificationKey extends PublicKey {
	/** The id of the key, which each token names. */
	readonly kid: string;
	readonly alg: 'EdDSA';
	readonly use: 'sig';
}
