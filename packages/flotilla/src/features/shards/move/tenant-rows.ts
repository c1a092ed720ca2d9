import type { Dialect, ScriptSession } from '../../../host/database.ts';
import type { Table, TenantTable } from '../model/table-rules.ts';
import { tenantOfScope } from '../store/census.ts';
import {
	columnList,
	literal,
	pagesOf,
	quoted,
	sourceOf,
	text,
	tupleOf,
} from '../store/sql-text.ts';

/** The rows of one tenant in the tables of a service. */
export interface TenantRows {
	readonly tenant: string;
	readonly dialect: Dialect;
	readonly tables: readonly TenantTable[];
	/** `flotilla_once` */
	readonly records: Table;
}

/** A transaction on each of the two shards. Their tables have the same names, but perhaps other schemas. */
export interface Passage {
	readonly source: ScriptSession;
	readonly target: ScriptSession;
	readonly copied: (rows: number) => void;
}

/** The rows of a table that are the tenant's, for `from`. */
export function rowsIn(table: TenantTable, { tenant, dialect }: TenantRows): string {
	return `${sourceOf(table, dialect)} where ${quoted(table.column)} = ${literal(tenant, dialect)}`;
}

export async function countRows(session: ScriptSession, rows: TenantRows): Promise<number> {
	const counts = [
		...rows.tables.map((table) => rowsIn(table, rows)),
		`flotilla_once where tenant = ${literal(rows.tenant, rows.dialect)}`,
	];
	let total = 0;
	for (const from of counts)
		total += Number(
			(await session.query(text(`select count(*) as count from ${from}`))).rows[0]?.count,
		);
	return total;
}

/**
 * Copies the rows of the service's tables. PostgreSQL checks foreign keys at the end of a statement. So the tables that have some
 * are filled by one statement, from temporary tables, and their order and their cycles do not matter.
 */
export async function copyRows(passage: Passage, from: TenantRows, to: TenantRows): Promise<void> {
	const { source, target } = passage;
	const { dialect } = from;
	const overriding = dialect === 'postgres' ? 'overriding system value' : '';
	const lastInserts: string[] = [];
	for (const [index, table] of from.tables.entries()) {
		const { id, references } = to.tables[index] as Table;
		const columns = columnList(table.columns);
		let into = `${id} (${columns}) ${overriding}`;
		if (dialect === 'postgres' && references.length > 0) {
			const staged = `flotilla_staged_${index}`;
			await target.script(
				`create temporary table ${staged} on commit drop as select ${columns} from ${id} with no data`,
			);
			lastInserts.push(`insert into ${into} select * from pg_temp.${staged}`);
			into = `pg_temp.${staged}`;
		}
		const query = `select ${tupleOf(table.columns, dialect)} as item from ${rowsIn(table, from)}`;
		for await (const page of pagesOf(source, query, dialect)) {
			await target.script(`insert into ${into} values ${page.join(',')}`);
			passage.copied(page.length);
		}
	}
	await runTogether(target, lastInserts, dialect);
	if (dialect === 'postgres') await advanceSequences(passage, from, to);
}

/** Copies the tenant's idempotency records, and its records of the events that it has seen. */
export async function copyRecords(
	passage: Passage,
	{ tenant, records, dialect }: TenantRows,
): Promise<void> {
	const { columns } = records;
	const query = `select ${tupleOf(columns, dialect)} as item from flotilla_once where tenant = ${literal(tenant, dialect)}`;
	const replacing = columns.map(quoted).map((column) => `${column} = excluded.${column}`);
	for await (const page of pagesOf(passage.source, query, dialect)) {
		await passage.target.script(`
			insert into flotilla_once (${columnList(columns)}) values ${page.join(',')}
			on conflict (scope, key) do update set ${replacing.join(', ')}`);
		passage.copied(page.length);
	}
}

/** Copies the records of earlier releases that may be the tenant's. They do not change any more, so this needs no pause. */
export async function copyEarlierRecords(
	passage: Passage,
	{ tenant, records, dialect }: TenantRows,
): Promise<void> {
	const { columns } = records;
	// A scope has no line break: its JSON escapes them.
	const query = `select scope || '\n' || ${tupleOf(columns, dialect)} as item from flotilla_once where tenant is null`;
	for await (const page of pagesOf(passage.source, query, dialect)) {
		const tuples = page.flatMap((item) => {
			const end = item.indexOf('\n');
			return (tenantOfScope(item.slice(0, end)) ?? tenant) === tenant ? item.slice(end + 1) : [];
		});
		if (tuples.length === 0) continue;
		await passage.target.script(
			`insert into flotilla_once (${columnList(columns)}) values ${tuples.join(',')} on conflict (scope, key) do nothing`,
		);
	}
}

export async function deleteRows(session: ScriptSession, rows: TenantRows): Promise<void> {
	const { tables, tenant, dialect } = rows;
	const deletes = tables.map((table) => `delete from ${rowsIn(table, rows)}`);
	await runTogether(session, deletes, dialect);
	await session.script(`delete from flotilla_once where tenant = ${literal(tenant, dialect)}`);
}

async function runTogether(
	session: ScriptSession,
	statements: readonly string[],
	dialect: Dialect,
): Promise<void> {
	if (statements.length === 0) return;
	const parts = statements.map((statement, index) => `part_${index} as (${statement})`);
	await session.script(
		dialect === 'sqlite' ? statements.join(';\n') : `with ${parts.join(', ')} select`,
	);
}

/** The target must not give out the numbers that the tenant's rows have brought along. */
async function advanceSequences(
	{ source, target }: Passage,
	from: TenantRows,
	to: TenantRows,
): Promise<void> {
	const read = async (session: ScriptSession, { tables: [table] }: TenantRows) => {
		const { rows } = await session.query(
			text(`
			select sequencename::text as name, format('%I.%I', schemaname, sequencename) as id, increment_by::text as step,
				last_value::text as last, (start_value - increment_by)::text as before
			from pg_sequences where not starts_with(sequencename, 'flotilla_') and schemaname =
				(select nspname from pg_class join pg_namespace on pg_namespace.oid = relnamespace
				where pg_class.oid = ${literal((table as Table).id, 'postgres')}::regclass)`),
		);
		return rows as readonly Readonly<
			Record<'name' | 'id' | 'step' | 'before', string> & { last: string | null }
		>[];
	};
	if (from.tables.length === 0) return;
	const used = new Map((await read(source, from)).map(({ name, last }) => [name, last]));
	for (const { name, id, step, last, before } of await read(target, to)) {
		const wanted = used.get(name) ?? null;
		const behind = wanted === null ? 0n : (BigInt(wanted) - BigInt(last ?? before)) / BigInt(step);
		if (behind <= 0n) continue;
		const sequence = literal(id, 'postgres');
		// Other tenants take numbers meanwhile, and `setval` could set a sequence back that they have taken past a near value.
		await target.script(
			behind > 1_000_000n
				? `select setval(${sequence}, ${wanted})`
				: `select max(nextval(${sequence})) from generate_series(1, ${behind})`,
		);
	}
}
