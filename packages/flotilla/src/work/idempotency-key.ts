import type { CallContext } from '../call/call-context.ts';
import { generatedAtMs, isGeneratedKey, keyPrefixes, sagaOf } from '../call/made-keys.ts';
import { hex } from '../context/hex.ts';
import { identityOf } from '../context/principal.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Cryptography } from '../host/cryptography.ts';
import { formatLimits } from '../host/format-limits.ts';
import type { Limits } from '../limits.ts';
import { type RecordKey, sagaMarker } from './idempotency-store.ts';

/**
 * Checks an idempotency key. Returns the time until which its result is kept.
 *
 * A key that the platform made contains its creation time. One older than the records is rejected, because it
 * may have been used before. A caller's own key has no age, even if it is a UUIDv7: it may be the id of an
 * order from last year.
 */
export function keptUntilMs(
	key: string,
	nowMs: number,
	{ address }: Operation,
	limits: Limits,
): number {
	const details = { operation: address };
	const isWellFormed =
		/^[\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?$/.test(key) &&
		key.length <= formatLimits.idempotencyKeyLength;
	// The key of a step contains the id of its saga, and so a tenant.
	if (!isWellFormed && !key.startsWith('flotilla:step:')) {
		throw new FlotillaError(
			'FLOTILLA_IDEMPOTENCY_KEY_INVALID',
			`The idempotency key must be 1 to ${formatLimits.idempotencyKeyLength} printable ASCII characters, without a space at either end.`,
			{ details },
		);
	}
	const generatedMs = generatedAtMs(key);
	// Not the configured retention: it may have been shorter when the record was written.
	if (generatedMs !== undefined && generatedMs < nowMs - formatLimits.idempotencyWindowMs) {
		throw new FlotillaError(
			'FLOTILLA_IDEMPOTENCY_KEY_EXPIRED',
			`The idempotency key ${key} was generated more than 7 days ago.`,
			{ details },
		);
	}
	if (generatedMs !== undefined && generatedMs > nowMs + formatLimits.idempotencyKeyAheadMs) {
		throw new FlotillaError(
			'FLOTILLA_IDEMPOTENCY_KEY_INVALID',
			`The idempotency key ${key} has a timestamp more than a day in the future.`,
			{ details },
		);
	}
	return Math.max(nowMs, generatedMs ?? nowMs) + limits.idempotencyRetentionMs;
}

/** The part of a call that decides where its record is. */
export interface KeyedCall
	extends Pick<
		CallContext,
		'principal' | 'idempotencyKey' | 'tenantOfKey' | 'takesGuests' | 'priority'
	> {
	readonly operation: Pick<Operation, 'address'>;
}

/**
 * The record key of a command, unique for its caller and tenant, contract, operation and idempotency key. It
 * contains only a digest, so that readers of the table can neither use the key nor guess inputs.
 */
export function commandKey(call: KeyedCall, inputDigest: string, crypto: Cryptography): RecordKey {
	const { principal, idempotencyKey, tenantOfKey } = call;
	const scopeOf = (caller: string): string => `call ${call.operation.address} ${caller}`;
	const saga = sagaOf(idempotencyKey);
	const digest = hex(crypto.digest(idempotencyKey));
	const key = saga === undefined ? digest : `${digest}${sagaMarker}${saga}`;
	const untilSwept = isGeneratedKey(idempotencyKey);
	if (principal === undefined) return { scope: scopeOf('[]'), key, untilSwept };
	const { issuer, subject } = principal;
	const withoutTenant = scopeOf(identityOf({ issuer, subject }));
	// Keys from outside may be short, so another caller may have used the same one for something else.
	const isDerived = idempotencyKey.startsWith(keyPrefixes.innerOfPublic);
	const asGuest = { scope: scopeOf('[]'), inputDigest: isDerived ? undefined : inputDigest };
	const common = { key, untilSwept, asGuest: call.takesGuests ? asGuest : undefined };
	if (tenantOfKey === undefined) return { ...common, scope: withoutTenant };
	return {
		...common,
		scope: scopeOf(identityOf(principal)),
		beforeTenants: {
			scope: withoutTenant,
			inputDigest,
			// Only jobs make calls in the background for a tenant, and no two jobs derive the same key.
			isOwn: untilSwept && call.priority === 'background',
		},
	};
}
