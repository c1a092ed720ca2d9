import type { SqlRow } from 'flotilla/engine';
import { textOf } from '../recording/recording.ts';
import { withoutVersion } from '../workload/script/script.ts';
import type { ReferenceMachine, StoredTable } from './reference-machine.ts';

/** The rows of the app, by `SERVICE.TABLE` and by their primary key. Equal tables are often the same object. */
export type Rows = ReadonlyMap<string, ReadonlyMap<string, SqlRow>>;

export interface RowChange {
	readonly table: string;
	readonly key: string;
	/** Absent for an insert. */
	readonly before: SqlRow | undefined;
	/** Absent for a delete. */
	readonly after: SqlRow | undefined;
}

/** A delayed job, a schedule, or a saga that waits for a time. */
export interface Timer {
	/** The address of its command, without the version. */
	readonly command: string;
	readonly dueMs: number;
}

/** The committed state of all databases. */
export interface Content {
	readonly rows: Rows;
	/** The earliest first. */
	readonly timers: readonly Timer[];
	/** Whether a job or a saga has neither ended nor begun to wait. */
	readonly hasOpenWork: boolean;
}

interface Catalog {
	readonly tables: readonly StoredTable[];
	/** The queries of `WORK`. */
	readonly work: readonly string[];
}

/** The only table of the platform that holds data of the app. */
const AGGREGATES = 'select stream, version, event, data from flotilla_log where stream is not null';

/** For each table with work: the command of each piece, and its time unless it is in progress. */
const WORK: Readonly<Record<string, string>> = {
	flotilla_jobs: `select operation, case state when 'delayed' then due_ms end as due_ms
		from flotilla_jobs where state not in ('awaiting', 'rejected')`,
	flotilla_sagas: `select operation, case state when 'waiting' then wake_at_ms end as due_ms
		from flotilla_sagas where state not in ('expected', 'ended')`,
};

/** A saga that waits without a timeout has a later time. */
const NEVER_MS = Date.UTC(2100, 0);

/** Reads what the databases hold. It looks at no statement, and reads a database again only after a commit. */
export class Tables {
	readonly #machine: ReferenceMachine;
	readonly #catalogs = new Map<string, Catalog>();
	#known = new Map<string, Content>();

	constructor(machine: ReferenceMachine) {
		this.#machine = machine;
		for (const service of machine.services)
			machine.onCommit(service, () => this.#known.delete(service));
	}

	read(): Content {
		const parts = this.#machine.services.map((service) =>
			this.#known.getOrInsertComputed(service, () => this.#read(service)),
		);
		return {
			rows: new Map(parts.flatMap(({ rows }) => [...rows])),
			timers: parts.flatMap(({ timers }) => timers).sort((one, two) => one.dueMs - two.dueMs),
			hasOpenWork: parts.some(({ hasOpenWork }) => hasOpenWork),
		};
	}

	/** Call it when the databases have been replaced, or may have new tables. */
	forget(what: 'rows' | 'tables'): void {
		this.#known = new Map();
		if (what === 'tables') this.#catalogs.clear();
	}

	#read(service: string): Content {
		const { tables, work } = this.#catalogs.getOrInsertComputed(service, () =>
			this.#catalogOf(service),
		);
		const pieces = work.flatMap((query) => this.#machine.rows(service, query));
		const timed = pieces.filter(({ due_ms }) => due_ms !== null);
		return {
			rows: new Map(tables.map((table) => [`${service}.${table.name}`, table.read()])),
			timers: timed
				.map((row) => ({
					command: withoutVersion(String(row.operation)),
					dueMs: Number(row.due_ms),
				}))
				.filter(({ dueMs }) => dueMs < NEVER_MS),
			hasOpenWork: timed.length < pieces.length,
		};
	}

	#catalogOf(service: string): Catalog {
		const all = this.#machine.tablesOf(service);
		const names = all.map(({ name }) => name);
		const tables = all.filter(({ name }) => !name.startsWith('flotilla_'));
		const read = (): ReadonlyMap<string, SqlRow> =>
			new Map(
				this.#machine
					.rows(service, AGGREGATES)
					.map((row) => [textOf([row.stream, row.version]), { ...row }]),
			);
		return {
			tables: names.includes('flotilla_log') ? [...tables, { name: 'aggregates', read }] : tables,
			work: names.flatMap((name) => (Object.hasOwn(WORK, name) ? (WORK[name] as string) : [])),
		};
	}
}

export function changesBetween(earlier: Rows, later: Rows): readonly RowChange[] {
	return [...later].flatMap(([table, rows]) => {
		const old = earlier.get(table) ?? new Map<string, SqlRow>();
		if (old === rows) return [];
		return [...new Set([...old.keys(), ...rows.keys()])]
			.map((key) => ({ table, key, before: old.get(key), after: rows.get(key) }))
			.filter((change) => columnsOf(change).length > 0);
	});
}

/** The columns whose values differ. An insert or a delete changes all. */
export function columnsOf({ before, after }: RowChange): readonly string[] {
	return Object.keys(before ?? after ?? {}).filter((column) => {
		const [old, now] = [before?.[column], after?.[column]];
		return old !== now && (typeof old !== 'object' || textOf(old) !== textOf(now));
	});
}
