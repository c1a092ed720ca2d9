import type { Head, Row } from '@flotilla/server/snapshot';
import type { Principal } from 'flotilla';
import { type SnapshotFile, withBackups } from './snapshot-file.ts';

/** The short strings and the integers of a row, by their columns. A null is absent. */
export type StoredRow = ReadonlyMap<string, string | number>;

/** A table of the app. */
export interface StoredTable {
	readonly service: string;
	readonly name: string;
	readonly rows: readonly StoredRow[];
}

export type Caller = Omit<Principal, 'scopes' | 'claims'>;

/** The content of a snapshot, for a generated workload. */
export interface StoredData {
	readonly tables: readonly StoredTable[];
	/** Those whom the platform has recorded with commands, events, jobs and sagas. */
	readonly callers: readonly Caller[];
	/** The ids of the traces of its events, jobs and sagas. */
	readonly traces: ReadonlySet<string>;
	/** The ids of the jobs and sagas that had failed, and were waiting for an operator. */
	readonly failedWork: ReadonlySet<string>;
}

/** As the platform stores it with an event, a job or a saga. */
interface Context {
	readonly principal?: object | null;
	readonly traceparent?: unknown;
}

/** Longer strings are no ids. */
const LENGTH_MAX = 200;

/** With their spellings in commit 29348c29. */
const FAILED_STATES: readonly unknown[] = ['failed', 'parked', 'blocked'];

export function readStoredData({ path }: SnapshotFile): Promise<StoredData> {
	return withBackups(async ({ readSnapshot }) => {
		const records = readSnapshot(path, () => {});
		const { services } = (await records.next()).value as Head;
		const tables = new Map<string, StoredTable & { readonly rows: StoredRow[] }>();
		const callers = new Map<string, Caller>();
		const [traces, failedWork] = [new Set<string>(), new Set<string>()];
		for await (const record of records) {
			if (!('table' in record)) continue;
			const { service, table: name } = record;
			const { columns = [] } =
				services.find((one) => one.name === service)?.tables.find((one) => one.name === name) ?? {};
			const names = columns.map((column) => column.name);
			if (!name.startsWith('flotilla_')) {
				const table = tables.getOrInsert(`${service} ${name}`, { service, name, rows: [] });
				table.rows.push(...record.rows.map((row) => storedRowOf(names, row)));
				continue;
			}
			for (const row of record.rows) {
				const field = (column: string): unknown => row[names.indexOf(column)];
				const { principal, traceparent } = (parsed(field('context')) ?? {}) as Context;
				if (typeof traceparent === 'string') traces.add(traceparent.split('-')[1] ?? '');
				const caller =
					name === 'flotilla_once' ? inScope(field('scope')) : callerOf(principal ?? {});
				if (caller !== undefined) callers.set(JSON.stringify(caller), caller);
				const isWork = name === 'flotilla_jobs' || name === 'flotilla_sagas';
				if (isWork && FAILED_STATES.includes(field('state'))) failedWork.add(String(field('id')));
			}
		}
		return { tables: [...tables.values()], callers: [...callers.values()], traces, failedWork };
	});
}

function storedRowOf(columns: readonly string[], row: Row): StoredRow {
	const fields = new Map<string, string | number>();
	for (const [index, column] of columns.entries()) {
		const value = row[index];
		const isShort = typeof value === 'string' && value.length <= LENGTH_MAX;
		if (column !== '_rowid_' && (isShort || typeof value === 'number')) fields.set(column, value);
	}
	return fields;
}

/** The scope of a command's record is `call ADDRESS ["ISSUER","SUBJECT","TENANT"]`. */
function inScope(scope: unknown): Caller | undefined {
	if (typeof scope !== 'string' || !scope.startsWith('call ')) return undefined;
	const [issuer, subject, tenant] = [parsed(scope.slice(scope.indexOf(' [')))].flat();
	return callerOf({ issuer, subject, tenant });
}

function callerOf({ issuer, subject, tenant }: Partial<Record<keyof Caller, unknown>>) {
	if (typeof issuer !== 'string' || typeof subject !== 'string') return undefined;
	return { issuer, subject, ...(typeof tenant === 'string' && { tenant }) };
}

/** The platform reports a row that it cannot read itself, when it needs that row. */
function parsed(json: unknown): unknown {
	try {
		return typeof json === 'string' ? JSON.parse(json) : undefined;
	} catch {
		return undefined;
	}
}
