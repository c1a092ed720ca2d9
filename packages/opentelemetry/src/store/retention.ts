import { limits } from '../limits.ts';
import { hourMs, steps } from './series.ts';
import type { Tables } from './tables.ts';

/** Rows that are kept for the same time. */
interface RetentionClass {
	readonly keepMs: number;
	/** 0 when it is empty. */
	oldestMs(tables: Tables): number;
	/** Removes some of the oldest rows that are not newer than the time. */
	remove(tables: Tables, untilMs: number): void;
}

function rowShelf(table: string, time: string, keepMs: number): RetentionClass {
	return {
		keepMs,
		oldestMs: (tables) => tables.number(`select min(${time}) from ${table} where ${time} > 0`),
		remove: (tables, untilMs) =>
			tables.run(
				`delete from ${table} where rowid in (select rowid from ${table} where ${time} <= ? order by ${time} limit 100)`,
				untilMs,
			),
	};
}

const records = [
	rowShelf('traces', 'atMs', limits.keepMs),
	rowShelf('logs', 'arrivedMs', limits.keepMs),
];
const descriptions = [
	rowShelf('processes', 'lastMs', limits.keepCoarseMs),
	rowShelf('marks', 'toMs', limits.keepCoarseMs),
	rowShelf('alerts', 'untilMs', limits.keepCoarseMs),
];
const series = rowShelf('series', 'lastMs', limits.keepCoarseMs + hourMs);
const points = steps.map(({ stepMs, keepMs }): RetentionClass => {
	const oldest = `select min(atMs) from points where stepMs = ${stepMs}`;
	return {
		keepMs: keepMs + stepMs,
		oldestMs: (tables) => tables.number(oldest),
		remove: (tables) =>
			tables.changePoints(() =>
				tables.run(`delete from points where stepMs = ${stepMs} and atMs = (${oldest})`),
			),
	};
});

/** After a long pause, removing everything at once would hold up new telemetry. */
const removalsMax = 200;

/** Removes rows that are too old. */
export function expire(tables: Tables, nowMs: number): void {
	for (const shelf of [...records, ...points, ...descriptions, series]) {
		const untilMs = nowMs - shelf.keepMs;
		for (
			let count = 0;
			count < removalsMax && (shelf.oldestMs(tables) || nowMs) <= untilMs;
			count++
		) {
			shelf.remove(tables, untilMs);
		}
	}
}

/** Removes the oldest rows until the store fits. Metrics may keep half of it, so a storm of failures leaves their past. */
export function makeRoom(tables: Tables, sizeBytes: number, nowMs: number): void {
	const nearestToExpiry = (shelves: readonly RetentionClass[]): RetentionClass | undefined => {
		const age = (shelf: RetentionClass): number => (nowMs - shelf.oldestMs(tables)) / shelf.keepMs;
		return shelves.filter((shelf) => shelf.oldestMs(tables) > 0).sort((a, b) => age(b) - age(a))[0];
	};
	// The rest is for the next write and for SQLite's log.
	while (tables.usedBytes > sizeBytes * 0.95) {
		const hasManyPoints = tables.number('select pointsBytes from totals') > sizeBytes / 2;
		const shelf =
			nearestToExpiry(hasManyPoints ? points : records) ??
			nearestToExpiry([...records, ...points, ...descriptions]);
		if (shelf === undefined) return;
		shelf.remove(tables, Number.MAX_SAFE_INTEGER);
	}
}

const leastBytes = 16 * 1024 * 1024;

/** The most that a store may use of a disk that it shares with the services: it grows to a quarter of the room. */
export function shareOfDisk(fileBytes: number, freeBytes: number): number {
	return Math.max(leastBytes, fileBytes, (fileBytes + freeBytes) / 4);
}
