import { renameSync, rmSync, statfsSync, statSync } from 'node:fs';
import type { Batch } from '../batch.ts';
import { limits } from '../limits.ts';
import type { Input, NewMark, Output, QueryName } from '../queries.ts';
import { repairedResult } from '../repair.ts';
import { alerts, postAlerts, reviewAlerts, slos } from './alerts.ts';
import { logs } from './logs.ts';
import { marks, processes, runs, writeMark } from './processes.ts';
import { expire, makeRoom, shareOfDisk } from './retention.ts';
import { Search } from './search.ts';
import { gaps, history, map, metric, metrics, operations } from './stats.ts';
import { Tables } from './tables.ts';
import { traces } from './trace-search.ts';
import { settleTraces, trace } from './traces.ts';
import { Writer } from './writer.ts';

export interface StoreFile {
	readonly path: string;
	readonly readOnly?: boolean | undefined;
	readonly webhook?: string | undefined;
	/** Why the directory of the file cannot be used. */
	readonly unusable?: string | undefined;
}

export interface StoreParts extends StoreFile {
	readonly sizeBytes: number;
	readonly searchMs: number;
	readonly nowMs: () => number;
	readonly warn: (warning: string) => void;
}

type Results = {
	readonly [Name in QueryName]: (
		search: Search,
		input: Input<Name>,
	) => Output<Name> | Promise<Output<Name>>;
};

/** Primary result codes of SQLite: CORRUPT and NOTADB. */
const brokenCodes = [11, 26];

/** Keeps telemetry in a file, and in memory when the disk fails. It blocks its thread. */
export class SqliteStore {
	readonly #parts: StoreParts;
	readonly #warnings = new Map<'broken' | 'memory' | 'webhook', string>();
	readonly #results: Results = {
		map,
		traces,
		trace,
		logs,
		operations,
		history,
		metrics,
		metric,
		processes,
		runs,
		marks,
		slos,
		alerts,
		status: async (search) => ({
			nowMs: search.nowMs,
			sizeBytes: search.tables.usedBytes,
			isInMemory: this.#isInMemory,
			warnings: [...this.#warnings.values(), ...(await gaps(search))],
		}),
	};
	#tables: Tables;
	#writer: Writer | undefined;
	#isPosting = false;

	/** @throws {Error} Only if it is read-only. */
	constructor(parts: StoreParts) {
		this.#parts = parts;
		try {
			if (parts.unusable !== undefined) throw new Error(parts.unusable);
			this.#tables = new Tables(parts.path, parts.readOnly);
		} catch (error) {
			if (parts.readOnly) throw error;
			this.#tables = this.#replacement(error);
		}
	}

	/** Commits batches that have waited for this long since they left their recorder. */
	write(batches: readonly Batch[], waitedMs = 0): void {
		this.#change((writer, nowMs) => {
			writer.write(batches, Math.round(nowMs - waitedMs), nowMs);
			makeRoom(this.#tables, this.#allowedBytes(), nowMs);
		});
	}

	mark(mark: NewMark): void {
		this.#change(() => writeMark(this.#tables, mark));
	}

	async ask<Name extends QueryName>(name: Name, input: Input<Name>): Promise<Output<Name>> {
		const { nowMs, searchMs, readOnly } = this.#parts;
		const tables = this.#tables;
		try {
			const search = new Search(tables, nowMs(), searchMs);
			return repairedResult(await this.#results[name](search, input));
		} catch (error) {
			if (tables === this.#tables && isBroken(error) && !readOnly) this.#replace(error);
			if (tables === this.#tables) throw error;
			return this.ask(name, input);
		}
	}

	/** Removes old rows, evaluates SLOs and calls the webhook. Call it every few seconds. */
	async tend(): Promise<void> {
		const { webhook, warn } = this.#parts;
		this.#change(({ spans }, nowMs) => {
			settleTraces(this.#tables);
			expire(this.#tables, nowMs);
			for (const { text } of reviewAlerts(new Search(this.#tables, nowMs), spans.misses))
				warn(text);
		});
		if (webhook === undefined || this.#isPosting) return;
		this.#isPosting = true;
		try {
			await postAlerts(this.#tables, webhook, this.#parts.nowMs());
			this.#warnings.delete('webhook');
		} catch (error) {
			this.#warn(
				'webhook',
				`The webhook does not take alerts (${reasonOf(error)}). They are sent again.`,
			);
		}
		this.#isPosting = false;
	}

	close(): void {
		this.#tables.close();
	}

	get #isInMemory(): boolean {
		return this.#warnings.has('memory');
	}

	#allowedBytes(): number {
		if (this.#isInMemory) return limits.memoryStoreBytes;
		const { path, sizeBytes } = this.#parts;
		try {
			const { bavail, bsize } = statfsSync(path);
			return Math.min(sizeBytes, shareOfDisk(statSync(path).size, bavail * bsize));
		} catch {
			// The file was removed while it is open.
			return sizeBytes;
		}
	}

	#change(work: (writer: Writer, nowMs: number) => void): void {
		try {
			this.#tables.transaction(() => {
				this.#writer ??= new Writer(this.#tables);
				work(this.#writer, this.#parts.nowMs());
			});
		} catch (error) {
			this.#writer = undefined;
			const isOfFile = isBroken(error) || 'errcode' in (error as Error);
			if (!isOfFile || this.#isInMemory || this.#parts.readOnly) throw error;
			this.#replace(error);
			this.#change(work);
		}
	}

	#replace(error: unknown): void {
		this.#tables.close();
		this.#writer = undefined;
		this.#tables = this.#replacement(error);
	}

	/** A disk that breaks a second file gets no third. */
	#replacement(error: unknown): Tables {
		const { path } = this.#parts;
		try {
			if (!isBroken(error) || this.#warnings.has('broken')) throw error;
			renameSync(path, `${path}.broken`);
			for (const ending of ['-wal', '-shm']) rmSync(path + ending, { force: true });
			this.#warn(
				'broken',
				`${path} was broken (${reasonOf(error)}). It is now ${path}.broken, and a new file has begun.`,
			);
			return new Tables(path);
		} catch (cause) {
			this.#warn(
				'memory',
				`${path} cannot be written (${reasonOf(cause)}). Telemetry stays in memory until the next start.`,
			);
			return new Tables(':memory:');
		}
	}

	#warn(topic: 'broken' | 'memory' | 'webhook', warning: string): void {
		if (!this.#warnings.has(topic)) this.#parts.warn(warning);
		this.#warnings.set(topic, warning);
	}
}

/** SQLite has no checksums: damage within a row shows as malformed JSON. */
function isBroken(error: unknown): boolean {
	const { errcode = 0 } = error as { readonly errcode?: number };
	return error instanceof SyntaxError || brokenCodes.includes(errcode & 0xff);
}

function reasonOf(error: unknown): string {
	return (((error as Error).cause ?? error) as Error).message;
}
