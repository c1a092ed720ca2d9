import type { SqlRow } from 'flotilla/engine';
import { textOf } from '../recording/recording.ts';

/** Keeps an update of a whole table linear. Its rows mostly stay in their order. */
const CANDIDATES_MAX = 32;

/**
 * Numbers the rows of a table without a key, as SQLite's `rowid` would. PostgreSQL has nothing that an update keeps, so
 * a new row counts as an update of the most similar one that has gone.
 *
 * @param earlier The last result for the table.
 */
export function numbered(
	rows: readonly SqlRow[],
	earlier: ReadonlyMap<string, SqlRow>,
): ReadonlyMap<string, SqlRow> {
	const unmatched = Map.groupBy(earlier, ([, row]) => textOf(row));
	const result = new Map<string, SqlRow>();
	const changed: SqlRow[] = [];
	for (const row of rows) {
		const same = unmatched.get(textOf(row))?.shift();
		if (same === undefined) changed.push(row);
		else result.set(...same);
	}
	const gone = [...unmatched.values()].flat();
	for (const [number, old] of gone) {
		const scores = changed.slice(0, CANDIDATES_MAX).map((row) => equalColumnsOf(row, old));
		const [updated] = changed.splice(scores.indexOf(Math.max(...scores)), 1);
		if (updated !== undefined) result.set(number, updated);
	}
	let last = earlier.keys().reduce((highest, number) => Math.max(highest, Number(number)), 0);
	for (const row of changed) result.set(String(++last), row);
	return result;
}

function equalColumnsOf(left: SqlRow, right: SqlRow): number {
	return Object.keys(left).filter((name) => textOf(left[name]) === textOf(right[name])).length;
}
