import { setImmediate } from 'node:timers/promises';
import { limits } from '../limits.ts';
import type { Tables } from './tables.ts';

/** A search reads for this long; then waiting telemetry is written. */
const turnMs = 20;

/** One query, with its limit of time. */
export class Search {
	readonly tables: Tables;
	readonly nowMs: number;
	readonly #deadlineMs: number;
	#turnEndMs = performance.now() + turnMs;

	constructor(tables: Tables, nowMs: number, timeMs = limits.searchMs) {
		this.tables = tables;
		this.nowMs = nowMs;
		this.#deadlineMs = performance.now() + timeMs;
	}

	/** Call it between two slices of work. */
	async hasTime(): Promise<boolean> {
		if (performance.now() > this.#turnEndMs) {
			await setImmediate();
			this.#turnEndMs = performance.now() + turnMs;
		}
		return performance.now() < this.#deadlineMs;
	}

	/** A page of the rows of a statement. */
	page<Row>(paging: Paging, sql: string, ...values: number[]): Page<Row> {
		return pageFrom(paging, (offset, count) =>
			this.tables.all(`${sql} limit ? offset ?`, ...values, count, offset),
		);
	}
}

interface Paging {
	readonly limit?: number | undefined;
	readonly cursor?: string | undefined;
}

export interface Page<Row> {
	readonly rows: Row[];
	readonly next?: string;
}

/** Stands for a bound that a query does not give. */
export const endless = Number.MAX_SAFE_INTEGER;

export function limitOf({ limit = endless }: Paging): number {
	return Math.min(limit, limits.resultRows);
}

export function pageOf<Row>(paging: Paging, all: readonly Row[]): Page<Row> {
	return pageFrom(paging, (offset, count) => all.slice(offset, offset + count));
}

function pageFrom<Row>(paging: Paging, read: (offset: number, count: number) => Row[]): Page<Row> {
	const offset = Number.parseInt(paging.cursor ?? '0', 10);
	const limit = limitOf(paging);
	const rows = read(offset, limit + 1);
	return rows.length > limit
		? { rows: rows.slice(0, limit), next: String(offset + limit) }
		: { rows };
}
