import type { CallContext } from '../call/call-context.ts';
import { hex } from '../context/hex.ts';
import { hasGeneratedKey } from '../context/identity.ts';
import { identityOf } from '../context/principal.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Cryptography } from '../host/cryptography.ts';
import { formatLimits } from '../host/format-limits.ts';
import { type Limits, limitTable } from '../limits.ts';
import { type CommandForms, platformRetentionMs } from './idempotency-record.ts';
import type { RecordKey } from './idempotency-store.ts';

/**
 * Checks an idempotency key. Returns the time until which its result is kept.
 *
 * A key that the platform made comes with its creation time. One older than the records is rejected, because it
 * may have been used before. A caller's own key has no age, even if it is a UUIDv7: it may be the id of an
 * order from last year.
 */
export function keptUntilMs(call: CallContext, nowMs: number, limits: Limits): number {
	const { idempotencyKey: key, origin, operation } = call;
	const details = { operation: operation.address };
	if (!hasGeneratedKey(origin) && !isValidKey(key)) {
		throw new FlotillaError(
			'FLOTILLA_IDEMPOTENCY_KEY_INVALID',
			`The idempotency key must be 1 to ${formatLimits.idempotencyKeyLength} printable ASCII characters, without a space at either end.`,
			{ details },
		);
	}
	const generatedMs = origin.kind === 'client' ? origin.atMs : undefined;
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
	// The sweep asks a holder before it deletes its records.
	const mayBeShort = origin.holder !== undefined || isFromOutside(call);
	const retentionMs = mayBeShort ? limits.idempotencyRetentionMs : platformRetentionMs(limits);
	return Math.max(nowMs, generatedMs ?? nowMs) + retentionMs;
}

/** Whether no handler sends a call. The platform may repeat one that does, also if it has chosen its own key. */
function isFromOutside({ origin, isExternal, depth, peer, isAccepted }: CallContext): boolean {
	if (origin.kind !== 'client') return false;
	return isExternal || (depth === 0 && peer === undefined && !isAccepted);
}

/**
 * Call it when a key has no record. That proves a generated key unused only within the shortest retention that any process
 * can have had.
 *
 * @throws {FlotillaError} `FLOTILLA_IDEMPOTENCY_KEY_EXPIRED`
 */
export function rejectIfForgotten(call: CallContext, nowMs: number): void {
	const { kind, atMs } = call.origin;
	if (kind !== 'client' || atMs === undefined) return;
	if (atMs >= nowMs - limitTable.idempotencyRetentionMs.min) return;
	throw new FlotillaError(
		'FLOTILLA_IDEMPOTENCY_KEY_EXPIRED',
		`The idempotency key ${call.idempotencyKey} was generated more than a day ago, and its record may have expired.`,
		{ details: { operation: call.operation.address } },
	);
}

function isValidKey(key: string): boolean {
	return (
		/^[\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?$/.test(key) &&
		key.length <= formatLimits.idempotencyKeyLength
	);
}

/** The part of a call that decides where its record is. */
export type KeyedCall = Pick<
	CallContext,
	'identity' | 'principal' | 'idempotencyKey' | 'takesGuests' | 'priority'
>;

/**
 * The record key of a command, unique for its caller and tenant, service, operation and idempotency key. It
 * contains only a digest, so that readers of the table can neither use the key nor guess inputs.
 */
export function commandKey(
	call: KeyedCall,
	command: CommandForms | undefined,
	crypto: Cryptography,
): RecordKey {
	const { principal } = call;
	const { address, tenant, origin } = call.identity;
	const scopeOf = (caller: string): string => `call ${address} ${caller}`;
	const key = hex(crypto.digest(call.idempotencyKey));
	const untilSwept = hasGeneratedKey(origin);
	const { holder } = origin;
	if (principal === undefined) return { scope: scopeOf('[]'), key, untilSwept, holder };
	const { issuer, subject } = principal;
	const withoutTenant = scopeOf(identityOf({ issuer, subject }));
	// Keys from outside may be short, so another caller may have used the same one for something else.
	const asGuest = { scope: scopeOf('[]'), command: origin.takesGuests ? undefined : command };
	const common = { key, untilSwept, holder, asGuest: call.takesGuests ? asGuest : undefined };
	if (tenant === undefined) return { ...common, scope: withoutTenant, tenant: principal.tenant };
	return {
		...common,
		scope: scopeOf(identityOf(principal)),
		tenant: principal.tenant,
		beforeTenants: {
			scope: withoutTenant,
			command,
			// Only stored work makes calls in the background for a tenant, and no two pieces of it derive the same key.
			isOwn: untilSwept && call.priority === 'background',
		},
	};
}
