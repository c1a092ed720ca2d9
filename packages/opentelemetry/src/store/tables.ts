import { existsSync, writeFileSync } from 'node:fs';
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';
import { Tally } from './tally.ts';

const format = 1;

/** `atMs` and `lastMs` are on the collector's clock. Large columns come last, where searches do not read them. */
const schema = `
create table traces (id integer primary key, traceId text not null unique, key integer, atMs integer,
	failed integer, droppedSpans integer, summary text, digest text, spans text);
create index traces_by_time on traces (atMs);
create index failed_traces on traces (atMs) where failed = 1;
create table late_spans (traceId text, spans text);
create index late_spans_by_trace on late_spans (traceId);
create trigger forget_spans after delete on traces begin delete from late_spans where traceId = old.traceId; end;

create table logs (id integer primary key autoincrement, arrivedMs integer, atMs real, severity integer,
	service text, traceId text, line text);
create index logs_by_time on logs (arrivedMs);
create index logs_by_trace on logs (traceId) where traceId is not null;
create virtual table words using fts5 (text, content = '', contentless_delete = 1);
create trigger forget_words after delete on logs begin delete from words where rowid = old.id; end;

create table metrics (id integer primary key autoincrement, name text, kind text, unit text, help text,
	seriesCount integer default 0, floodedMs integer default 0, unique (name, kind));
create table series (id integer primary key autoincrement, metric integer, labels text, lastMs integer,
	unique (metric, labels));
create index series_by_time on series (lastMs);
create table totals (seriesCount integer, fullMs integer, pointsBytes integer);
insert into totals values (0, 0, 0);
create trigger count_series after insert on series begin
	update metrics set seriesCount = seriesCount + 1 where id = new.metric;
	update totals set seriesCount = seriesCount + 1;
end;
create trigger forget_series after delete on series begin
	update metrics set seriesCount = seriesCount - 1 where id = old.metric;
	delete from metrics where id = old.metric and seriesCount = 0;
	update totals set seriesCount = seriesCount - 1;
end;
create table points (stepMs integer, atMs integer, metric integer, series integer, process integer,
	count real, failed real, sum real, buckets text,
	primary key (stepMs, atMs, metric, series, process)) without rowid;

create table processes (id integer primary key autoincrement, key text unique, instance text, run text, app text,
	firstMs integer, lastMs integer, services text, attributes text);
create index processes_by_time on processes (lastMs);
create table marks (id text primary key, kind text, text text, fromMs real, toMs real);
create index marks_by_time on marks (toMs);
create table alerts (id integer primary key autoincrement, objective text, sinceMs integer, untilMs integer,
	isTold integer, alert text);
pragma user_version = ${format};`;

/** Tables that earlier versions lack and ignore, so they need no new format. */
const additions = `
create table if not exists mark_services (mark text primary key, services text);
create trigger if not exists forget_mark_services after delete on marks begin
	delete from mark_services where mark = old.id;
end;`;

/** The database of a store. */
export class Tables {
	readonly #database: DatabaseSync;
	readonly #statements = new Map<string, StatementSync>();

	/** @throws {Error} The file cannot be used, or a newer version has written it. */
	constructor(path: string, readOnly = false) {
		// SQLite gives its other files the same mode.
		if (!readOnly && path !== ':memory:' && !existsSync(path))
			writeFileSync(path, '', { mode: 0o600 });
		this.#database = new DatabaseSync(path, { readOnly, timeout: 1_000 });
		try {
			const found = this.number('pragma user_version');
			if (found > format) throw new Error(`a newer version has written it, in format ${found}`);
			if (readOnly) return;
			// A commit survives the process without a sync. A power cut loses the latest ones and breaks nothing.
			this.#database.exec(
				'pragma journal_mode = wal; pragma synchronous = normal; pragma journal_size_limit = 8388608',
			);
			if (found === 0) this.transaction(() => this.#database.exec(schema));
			this.#database.exec(additions);
			this.#database.function(
				'add_buckets',
				(one, other) => new Tally().addBuckets(String(one)).addBuckets(String(other)).buckets,
			);
		} catch (error) {
			this.close();
			throw error;
		}
	}

	all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
		return this.#prepared(sql).all(...values) as Row[];
	}

	first<Row>(sql: string, ...values: SQLInputValue[]): Row | undefined {
		return this.all<Row>(sql, ...values)[0];
	}

	/** The first column of the first row; 0 without one. */
	number(sql: string, ...values: SQLInputValue[]): number {
		return Number(Object.values(this.first<object>(sql, ...values) ?? {})[0] ?? 0);
	}

	/** Returns the number of changed rows. */
	run(sql: string, ...values: SQLInputValue[]): number {
		return Number(this.#prepared(sql).run(...values).changes);
	}

	/** Returns the id of the new row. */
	insert(sql: string, ...values: SQLInputValue[]): number {
		return Number(this.#prepared(sql).run(...values).lastInsertRowid);
	}

	transaction(work: () => void): void {
		this.run('begin immediate');
		try {
			work();
			this.run('commit');
		} finally {
			if (this.#database.isTransaction) this.run('rollback');
		}
	}

	/** The size without free pages, which SQLite uses before the file grows. */
	get usedBytes(): number {
		const pages = this.number('pragma page_count') - this.number('pragma freelist_count');
		return pages * this.number('pragma page_size');
	}

	/** Changes points, and keeps count of their size. */
	changePoints(change: () => void): void {
		const beforeBytes = this.usedBytes;
		change();
		const grownBytes = this.usedBytes - beforeBytes;
		if (grownBytes !== 0) this.run('update totals set pointsBytes = pointsBytes + ?', grownBytes);
	}

	close(): void {
		if (this.#database.isOpen) this.#database.close();
	}

	#prepared(sql: string): StatementSync {
		if (!this.#statements.has(sql)) this.#statements.set(sql, this.#database.prepare(sql));
		return this.#statements.get(sql) as StatementSync;
	}
}
