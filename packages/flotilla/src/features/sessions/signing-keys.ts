import { base64url } from '../../context/base64url.ts';
import type { Schema } from '../../contract/schema.ts';
import { databaseLimits } from '../../database/limits.ts';
import type { Reader, Writer } from '../../database/session/session.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import type { Limits } from '../../limits.ts';
import { columns } from './columns.ts';
import { sessionLimits } from './limits.ts';
import type { VerificationKey } from './sessions.ts';

interface StoredKey {
	readonly number: number;
	readonly kid: string;
	/** The public half of the key, and the private one: only this service can read its database. */
	readonly x: string;
	readonly d: string;
	readonly createdAtMs: number;
}

const StoredKey: Schema<StoredKey> = columns({
	number: 'number',
	kid: 'string',
	x: 'string',
	d: 'string',
	createdAtMs: 'number',
});

/** Returns the keys, the oldest first. */
export async function storedKeys(t: Reader): Promise<readonly StoredKey[]> {
	return t.all(StoredKey)`
		select number, kid, x, d, created_at_ms from flotilla_signing_keys order by number`;
}

/** Returns the keys like `storedKeys`, after making one if the newest is due for replacement. */
export async function renewedKeys(
	t: Writer,
	crypto: Cryptography,
	nowMs: number,
	limits: Limits,
): Promise<readonly StoredKey[]> {
	const keys = await storedKeys(t);
	const newest = keys.at(-1);
	if (newest !== undefined && newest.createdAtMs > nowMs + databaseLimits.clockJumpMs) {
		// A clock was far ahead, and the key would have no successor until that time.
		await t.run`update flotilla_signing_keys set created_at_ms = ${nowMs} where number = ${newest.number}`;
	}
	if (newest !== undefined && nowMs - newest.createdAtMs < limits.signingKeyRotationMs) return keys;
	const { x, d } = crypto.generateKeyPair().privateKey;
	const number = (newest?.number ?? 0) + 1;
	const kid = base64url(crypto.randomBytes(12));
	await t.run`
		insert into flotilla_signing_keys (number, kid, x, d, created_at_ms)
		values (${number}, ${kid}, ${x}, ${d}, ${nowMs})
		on conflict do nothing`; // If another instance was faster, its key wins.
	// The newest key has signed for longer than any token is valid, so the tokens of earlier keys have expired.
	await t.run`delete from flotilla_signing_keys where number < ${number - 1}`;
	return storedKeys(t);
}

/**
 * Chooses the key that signs: the newest that has been public for an hour, because verifiers keep the keys that they
 * have fetched for a while. The first key of all signs at once.
 *
 * @param keys The oldest first.
 */
export function signingKey<Key extends { readonly createdAtMs: number }>(
	keys: readonly Key[],
	nowMs: number,
): Key | undefined {
	const isKnown = ({ createdAtMs }: Key): boolean =>
		nowMs - createdAtMs >= sessionLimits.keyPublicationMs;
	return keys.findLast(isKnown) ?? keys[0];
}

/** Returns the public half of a key. */
export function verificationKey({ kid, x }: StoredKey): VerificationKey {
	return { kty: 'OKP', crv: 'Ed25519', x, kid, alg: 'EdDSA', use: 'sig' };
}
