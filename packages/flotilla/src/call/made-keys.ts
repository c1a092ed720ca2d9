import { timeOfUuidV7, uuidV7 } from '../context/identifiers.ts';
import type { Clock } from '../host/clock.ts';
import type { RandomSource } from '../host/random.ts';

/**
 * The prefix of the idempotency keys that the platform generates. The gateway rejects such keys from outside, so they are
 * unique.
 */
export const keyPrefixes = {
	/** The key of a command that came without one. It contains the time. */
	fresh: 'flotilla:fresh:',
	/** The key of a command that another one calls, when guests may send that one. */
	innerOfPublic: 'flotilla:guests:',
	/** The key of any other command that another one calls. */
	innerOfProtected: 'flotilla:members:',
	/** The key of a command that a step of a saga calls, directly or not. Times in its input may differ between attempts. */
	step: 'flotilla:step:',
	/** The key of a saga that a transaction has started. It has no caller, and so no record. */
	saga: 'flotilla:saga:',
	/** The key of all calls of a job. */
	job: 'flotilla:job:',
} as const;

export function freshKey(clock: Clock, random: RandomSource): string {
	return `${keyPrefixes.fresh}${uuidV7(clock, random)}`;
}

/** Whether the platform made the key, so that nobody uses it for anything else later. */
export function isGeneratedKey(key: string): boolean {
	return Object.values(keyPrefixes).some((prefix) => key.startsWith(prefix));
}

/**
 * The saga for which a key was made, as `trips/ID`; `undefined` for any other key. The saga may send the command
 * again until it ends.
 */
export function sagaOf(key: string): string | undefined {
	const isInner =
		key.startsWith(keyPrefixes.step) ||
		key.startsWith(keyPrefixes.innerOfPublic) ||
		key.startsWith(keyPrefixes.innerOfProtected);
	const at = isInner ? key.indexOf('@') : -1;
	return at < 0 ? undefined : key.slice(at + 1);
}

/**
 * Whether the key is that of a job or of a saga's step, which no other command has, in any tenant. The key of any
 * other inner command derives from a key that a client may have chosen.
 */
export function isJobOrStepKey(key: string): boolean {
	return key.startsWith(keyPrefixes.job) || sagaOf(key) !== undefined;
}

/** The time of the run of a schedule, in milliseconds since 1970, from its key; `undefined` for any other key. */
export function scheduledAtMs(key: string): number | undefined {
	const time = /^flotilla:job:(?:every|schedule)\/\S+ (\d+)/.exec(key)?.[1];
	return time === undefined ? undefined : Number(time);
}

/** When a fresh key was made, in milliseconds since 1970; `undefined` for any other key. */
export function generatedAtMs(key: string): number | undefined {
	if (!key.startsWith(keyPrefixes.fresh)) return undefined;
	return timeOfUuidV7(key.slice(keyPrefixes.fresh.length));
}
