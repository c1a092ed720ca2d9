import type { RecordedStatement } from '../recording/records.ts';

const COUNTS_CALLS =
	/(?:^|_)(?:version|revision|seq|attempt|retries|edit|update|change|hit|view|visit|click|download|ping|login|request|call)/;

/** The columns that a statement increments, except those whose names say that they count every call. */
export function countersOf({ shape }: RecordedStatement): readonly string[] {
	return shape.incremented.filter((column) => !COUNTS_CALLS.test(column));
}
