import type { Key, Parking } from './key-life.ts';

/** The row of an ordering key whose events wait in the database. See `key-life.ts`. */
export interface ParkedKey {
	readonly key: string;
	/** The position of the first event that the reader has not seen. */
	readonly position: number;
	/** The number of consecutive failures of that event; 0 for a key that is `backlogged`. */
	readonly attempts: number;
	/** The time of the next attempt, on the wall clock, or `neverMs`. */
	readonly nextAtMs: number;
	/** The message of the last failure; empty when there was none. */
	readonly error: string;
}

/** The time of the next attempt of a key whose event has failed: it waits for an operator. */
export const neverMs: number = Number.MAX_SAFE_INTEGER;

/** The row that a transition writes. `keyOfRow` inverts it. */
export function rowOfKey(
	{ attempts, delayMs, error }: Key & Parking,
	{ key, position, nowMs }: Pick<ParkedKey, 'key' | 'position'> & { readonly nowMs: number },
): ParkedKey {
	return {
		key,
		position,
		attempts,
		nextAtMs: delayMs === undefined ? neverMs : nowMs + delayMs,
		error,
	};
}

export function keyOfRow({ attempts, nextAtMs }: ParkedKey): Key {
	const afterFailure = nextAtMs === neverMs ? 'failed' : 'retrying';
	return { state: attempts === 0 ? 'backlogged' : afterFailure, attempts, isRetry: attempts > 0 };
}

/** Whether the time of a key has come. A time beyond the longest delay comes from a clock that was ahead. */
export function isDue({ nextAtMs }: ParkedKey, nowMs: number, longestDelayMs: number): boolean {
	return nextAtMs <= nowMs || (nextAtMs > nowMs + longestDelayMs && nextAtMs !== neverMs);
}

/** Identifies the failed event of a parked key for operators. The name of a service has no slash. */
export function failedEventId(reader: string, key: string): string {
	return `${reader}/${key}`;
}

/** Inverts `failedEventId`. */
export function parseFailedEventId(id: string): { readonly reader: string; readonly key: string } {
	const [, reader = '', key = ''] = /^([^/]*)\/(.*)$/s.exec(id) ?? [];
	return { reader, key };
}
