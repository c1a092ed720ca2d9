import type { Logger } from '../../call/logger.ts';
import { base64url } from '../../context/base64url.ts';
import { isTenant, tenantLengthMax } from '../../context/principal.ts';
import { databaseLimits } from '../../database/limits.ts';
import type { Reader, Writer } from '../../database/session/session.ts';
import { sql } from '../../database/statements/sql.ts';
import type { Host } from '../../host/host.ts';
import type { Limits } from '../../limits.ts';
import { signedToken } from './access-token.ts';
import { columns } from './columns.ts';
import { sessionLimits } from './limits.ts';
import type { KeySet, SessionOptions, Sessions, SessionTokens } from './sessions.ts';
import { renewedKeys, signingKey, storedKeys, verificationKey } from './signing-keys.ts';

const Session = columns({
	id: 'string',
	subject: 'string',
	/** Empty for none. */
	tenant: 'string',
	scope: 'string',
	seed: 'string',
	turn: 'number',
	renewedAtMs: 'number',
});

export interface StoredSessionsParts {
	readonly host: Pick<Host, 'clock' | 'crypto'>;
	readonly log: Logger;
	readonly limits: Limits;
}

/** A user in a tenant, which is empty for none. */
interface User {
	readonly subject: string;
	readonly tenant: string;
}

/**
 * A refresh token is `FAMILY.PROOF`. The family stays the same for the whole session, and the database has only its
 * digest. The proof is the HMAC of the family and of a number that grows with each exchange. So a copy of the database
 * has no refresh tokens, an old one is recognised without a list of them, and one that is exchanged again gets the same
 * successor.
 */
export class StoredSessions implements Sessions {
	readonly #issuer: string;
	readonly #audience: string;
	readonly #host: Pick<Host, 'clock' | 'crypto'>;
	readonly #log: Logger;
	readonly #limits: Limits;

	constructor(
		{ issuer, audience = issuer }: SessionOptions,
		{ host, log, limits }: StoredSessionsParts,
	) {
		this.#issuer = issuer;
		this.#audience = audience;
		this.#host = host;
		this.#log = log;
		this.#limits = limits;
	}

	async begin(
		t: Writer,
		{ subject, tenant, scopes }: Parameters<Sessions['begin']>[1],
	): Promise<SessionTokens> {
		// A token separates scopes by spaces, so the name of a team could grant another scope.
		if (scopes.some((scope) => scope.includes(' '))) {
			throw new TypeError('A scope of a session must not contain a space. No session has begun.');
		}
		if (tenant !== undefined && !isTenant(tenant)) {
			throw new TypeError(
				`The tenant of a session must be a string of 1 to ${tenantLengthMax} characters. No session has begun.`,
			);
		}
		const user = { subject, tenant: tenant ?? '' };
		const nowMs = this.#nowMs();
		await this.#sweep(t, user, nowMs);
		const [family, seed] = [this.#secret(), this.#secret()];
		const scope = scopes.join(' ');
		await t.run`
			insert into flotilla_sessions (id, subject, tenant, scope, seed, turn, renewed_at_ms, expires_at_ms)
			values (${this.#idOf(family)}, ${subject}, ${tenant ?? null}, ${scope}, ${seed}, 1, ${nowMs},
				${nowMs + this.#limits.sessionTtlMs})`;
		const refreshToken = `${family}.${this.#proof(family, seed, 1)}`;
		return { token: await this.#sign(t, { ...user, scope }, nowMs), refreshToken };
	}

	async renew(t: Writer, refreshToken = ''): Promise<Partial<SessionTokens>> {
		const nowMs = this.#nowMs();
		const [family = '', given = ''] = refreshToken.split('.');
		const session = await t.first(Session)`
			select id, subject, coalesce(tenant, '') as tenant, scope, seed, turn, renewed_at_ms
			from flotilla_sessions where id = ${this.#idOf(family)} and expires_at_ms > ${nowMs}`;
		if (session === undefined) return {};
		const { id, subject, seed, turn, renewedAtMs } = session;
		const isOfTurn = (number: number): boolean =>
			this.#host.crypto.equal(Buffer.from(given), Buffer.from(this.#proof(family, seed, number)));
		// At most one exchange in that time, so that a request in flight during it is never two behind.
		const ageMs = nowMs - renewedAtMs;
		const isRecent = ageMs < sessionLimits.refreshReuseMs && ageMs > -databaseLimits.clockJumpMs;
		if (!isOfTurn(turn) && !(isRecent && isOfTurn(turn - 1))) {
			this.#log.warn('an old refresh token came again, so its session has ended', { subject });
			await t.run`delete from flotilla_sessions where id = ${id}`;
			return {};
		}
		const next = isRecent ? turn : turn + 1;
		if (!isRecent) {
			await t.run`
				update flotilla_sessions set turn = ${next}, renewed_at_ms = ${nowMs} where id = ${id}`;
		}
		const token = await this.#sign(t, session, nowMs);
		return { token, refreshToken: `${family}.${this.#proof(family, seed, next)}` };
	}

	async end(t: Writer, refreshToken = ''): Promise<void> {
		const [family = ''] = refreshToken.split('.');
		await t.run`delete from flotilla_sessions where id = ${this.#idOf(family)}`;
	}

	async endAll(
		t: Writer,
		subject: string,
		{ tenant }: Parameters<Sessions['endAll']>[2] = {},
	): Promise<void> {
		const inTenant = tenant === undefined ? sql`` : sql`and tenant = ${tenant}`;
		await t.run`delete from flotilla_sessions where subject = ${subject} ${inTenant}`;
	}

	async keys(t: Reader): Promise<KeySet> {
		return { keys: (await storedKeys(t)).map(verificationKey) };
	}

	async prepareKeys(t: Writer): Promise<KeySet> {
		const keys = await renewedKeys(t, this.#host.crypto, this.#nowMs(), this.#limits);
		return { keys: keys.map(verificationKey) };
	}

	async #sign(
		t: Writer,
		{ subject, tenant, scope }: User & { readonly scope: string },
		nowMs: number,
	): Promise<string> {
		const { crypto } = this.#host;
		const key = signingKey(await renewedKeys(t, crypto, nowMs, this.#limits), nowMs);
		if (key === undefined) throw new TypeError('The service has no key to sign tokens.');
		const { kid, x, d } = key;
		const iat = Math.floor(nowMs / 1_000);
		const exp = iat + Math.floor(this.#limits.accessTokenTtlMs / 1_000);
		const claims = {
			iss: this.#issuer,
			aud: this.#audience,
			sub: subject,
			...(tenant !== '' && { tenant }),
			scope,
			iat,
			exp,
		};
		return signedToken(claims, kid, (data) =>
			crypto.sign({ kty: 'OKP', crv: 'Ed25519', x, d }, data),
		);
	}

	/** Deletes some expired sessions, and the oldest of a user who has too many. */
	async #sweep(t: Writer, { subject, tenant }: User, nowMs: number): Promise<void> {
		await t.run`
			delete from flotilla_sessions where id in (
				select id from flotilla_sessions where expires_at_ms <= ${nowMs} limit ${sessionLimits.sweepBatchSize})`;
		await t.run`
			delete from flotilla_sessions where id in (
				select id from flotilla_sessions where subject = ${subject} and coalesce(tenant, '') = ${tenant}
				order by expires_at_ms desc limit ${sessionLimits.sweepBatchSize} offset ${this.#limits.sessionsPerUser - 1})`;
	}

	#proof(family: string, seed: string, turn: number): string {
		return base64url(this.#host.crypto.hmac(seed, `${family}.${turn}`));
	}

	#idOf(family: string): string {
		return base64url(this.#host.crypto.digest(family));
	}

	#secret(): string {
		return base64url(this.#host.crypto.randomBytes(32));
	}

	#nowMs(): number {
		return Math.floor(this.#host.clock.wallMs());
	}
}
