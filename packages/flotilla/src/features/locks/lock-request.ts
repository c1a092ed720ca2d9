import { givenId, storedId, tenantOfId } from '../../context/tenant-ids.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { type Limits, limitTable } from '../../limits.ts';
import { lockLimits } from './limits.ts';
import type { LockOptions } from './lock.ts';

/** A checked request for a lock. */
export interface LockRequest extends Required<Pick<LockOptions, 'ttlMs' | 'waitMs'>> {
	/** The name in the store: `lock/NAME` or `election/NAME`, with its tenant. */
	readonly name: string;
}

/** Splits the name of a lock in its store. */
export function partsOf(stored: string): {
	readonly kind: string;
	readonly name: string;
	readonly tenant: string | undefined;
} {
	const at = stored.indexOf('/');
	return {
		kind: stored.slice(0, at),
		name: givenId(stored.slice(at + 1)),
		tenant: tenantOfId(stored),
	};
}

/** @throws {TypeError} Some store could not keep the name. */
export function storedName(kind: 'lock' | 'election', name: string, tenant?: string): string {
	const fits = typeof name === 'string' && name !== '' && name.length <= lockLimits.nameLength;
	if (fits && name.isWellFormed() && !name.includes('\0'))
		return `${kind}/${storedId(tenant, name)}`;
	throw new TypeError(
		`The name of the ${kind} ${JSON.stringify(String(name).slice(0, 40))} must be well-formed text of 1 to ${lockLimits.nameLength} characters, without U+0000.`,
	);
}

/**
 * Checks the arguments of `lock`.
 *
 * @param remainingMs The time until the deadline of the call.
 * @throws {TypeError} The name or an option is invalid.
 * @throws {FlotillaError} `FLOTILLA_DEADLINE_EXCEEDED`: the caller sets the deadline, so a short one is no bug.
 */
export function lockRequest(
	name: string,
	options: Omit<LockOptions, 'allTenants'>,
	remainingMs: number,
	limits: Limits,
): LockRequest {
	const stored = storedName('lock', name, options.tenant);
	const { ttlMs = limits.lockTtlMs, waitMs = limits.lockWaitMs, tenant: _, ...unknown } = options;
	const reject = (problem: string): never => {
		throw new TypeError(`The lock '${name}' was not taken: ${problem}.`);
	};
	const { min: minMs, max: maxMs } = limitTable.lockTtlMs;
	for (const key of Object.keys(unknown))
		reject(`'${key}' is none of 'ttlMs', 'waitMs', 'tenant' and 'allTenants'`);
	if (!Number.isInteger(ttlMs) || ttlMs < minMs || ttlMs > maxMs) {
		reject(`'ttlMs' is ${ttlMs}, but must be a whole number from ${minMs} to ${maxMs}`);
	}
	if (!Number.isFinite(waitMs) || waitMs < 0 || waitMs > maxMs) {
		reject(`'waitMs' is ${waitMs}, but must be a number from 0 to ${maxMs}`);
	}
	if (options.waitMs !== undefined && waitMs > remainingMs) {
		const message = `The lock '${name}' was not taken: 'waitMs' is ${waitMs}, but the call has only ${Math.floor(remainingMs)} ms left.`;
		throw new FlotillaError('FLOTILLA_DEADLINE_EXCEEDED', message, { effect: 'none' });
	}
	return { name: stored, ttlMs, waitMs };
}
