/** An ordering key whose events wait in the database, because the first of them keeps failing, or was missed. */
export interface ParkedKey {
	readonly key: string;
	/** The position of the first event that the reader has not seen. */
	readonly position: number;
	/** The number of failures; 0 when the key waits because its events do not fit into memory. */
	readonly attempts: number;
	/** The time of the next attempt, on the wall clock, or `neverMs`. */
	readonly nextAtMs: number;
	/** The message of the last failure; empty when there was none. */
	readonly error: string;
}

/** The time of the next attempt of a key whose event has failed: it waits for an operator. */
export const neverMs: number = Number.MAX_SAFE_INTEGER;

/** Identifies the failed event of a parked key for operators. The name of a service has no slash. */
export function failedEventId(reader: string, key: string): string {
	return `${reader}/${key}`;
}

/** Inverts `failedEventId`. */
export function parseFailedEventId(id: string): { readonly reader: string; readonly key: string } {
	const [, reader = '', key = ''] = /^([^/]*)\/(.*)$/s.exec(id) ?? [];
	return { reader, key };
}
