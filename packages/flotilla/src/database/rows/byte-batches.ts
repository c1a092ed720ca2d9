// The platform's own batches never fail for their size. It cuts them by the bytes that it knows beforehand, and cuts
// them again if an engine rejects what they have become. Only a single item can be too large.

import { type FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import { databaseLimits } from '../limits.ts';

/** Cuts a list, in order, into batches of at most `limitBytes`. A larger item gets its own batch. */
export function byteBatches<T>(
	items: readonly T[],
	bytesOf: (item: T) => number,
	limitBytes: number = databaseLimits.batchBytes,
): readonly (readonly T[])[] {
	const batches: T[][] = [];
	let bytes = 0;
	for (const item of items) {
		const more = bytesOf(item);
		const last = batches.at(-1);
		if (last !== undefined && bytes + more <= limitBytes) {
			last.push(item);
			bytes += more;
		} else {
			batches.push([item]);
			bytes = more;
		}
	}
	return batches;
}

/** Whether a database, a broker or a peer has rejected something for its size. A retry of the same cannot succeed. */
export function isTooLarge(error: unknown): error is FlotillaError {
	return (
		isFlotillaError(error, 'FLOTILLA_BODY_TOO_LARGE') ||
		isFlotillaError(error, 'FLOTILLA_TRANSACTION_TOO_LARGE')
	);
}

/** Cuts a batch of several items that was too large into two or more, which fit if the items are of equal size. */
export function smallerBatches<T>(
	batch: readonly T[],
	{ details }: FlotillaError,
): readonly (readonly T[])[] {
	const share = Math.min(Number(details.limitBytes) / Number(details.bytes) || 1, 1 / 2);
	return byteBatches(batch, () => 1, Math.ceil(batch.length * share));
}

/** The work on a list. Each function returns whether to continue. */
export interface BatchWork<T> {
	/** An estimate of the bytes that an item adds to a transaction. */
	bytesOf(item: T): number;
	/** Takes all items, or none. */
	run(batch: readonly T[]): Promise<boolean>;
	/** Deals with an item that is too large even alone. */
	tooLarge(item: T, error: FlotillaError): Promise<boolean>;
}

/** Works through a list in order, in batches that fit. Returns whether it reached the end. */
export async function inByteBatches<T>(items: readonly T[], work: BatchWork<T>): Promise<boolean> {
	const batches = [...byteBatches(items, work.bytesOf)];
	for (let batch = batches.shift(); batch !== undefined; batch = batches.shift()) {
		try {
			if (!(await work.run(batch))) return false;
		} catch (error) {
			if (!isTooLarge(error)) throw error;
			if (batch.length > 1) batches.unshift(...smallerBatches(batch, error));
			else if (!(await work.tooLarge(batch[0] as T, error))) return false;
		}
	}
	return true;
}
