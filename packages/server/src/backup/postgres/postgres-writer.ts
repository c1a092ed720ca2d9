import type { Service } from 'flotilla';
import type { Database, SqlSession } from 'flotilla/engine';
import { isInvalidText, type Sequence, type Table, type Value } from '../snapshot/format.ts';
import { quoted, type TableWriter } from '../tables.ts';
import { PostgresReader } from './postgres-reader.ts';
import { type Run, runnerOf } from './session.ts';

/** Commits the changes of `work`. It needs to own the tables, but no superuser: foreign keys are dropped and added again. */
export function replaceInPostgres(
	database: Database,
	service: Service,
	work: (writer: TableWriter) => Promise<void>,
): Promise<void> {
	return database.exclusive(async (session) => {
		const run = runnerOf(session);
		// Nobody waits for the target, and a large source may keep this process busy for long.
		await run('set local idle_in_transaction_session_timeout = 0');
		const reader = new PostgresReader(run, service);
		await reader.applySettings();
		const suspended = await run(suspensionsOf(reader.relations));
		for (const { before } of suspended) if (before !== null) await run(String(before));
		await work(writerOf(session, reader));
		for (const { after } of suspended) await run(String(after));
	});
}

/** A query for the statements that come before and after the rows. */
function suspensionsOf(relations: string): string {
	return `
		select 1 as stage, k.oid::bigint as place, format('alter table %s drop constraint %I', target, conname) as before,
			format('alter table %s add constraint %I %s', target, conname, pg_get_constraintdef(k.oid)) as after
		from pg_constraint k join ${relations} r on r.oid = conrelid
		where conparentid = 0 and conislocal and (contype = 'f' or not convalidated)
		union all
		select 2, t.oid::bigint, format('alter table %s disable trigger %I', target, tgname),
			format('alter table %s enable %s trigger %I', target, case tgenabled when 'A' then 'always' end, tgname)
		from pg_trigger t join ${relations} r on r.oid = tgrelid
		where relkind = 'r' and not tgisinternal and tgenabled in ('O', 'A')
		union all
		select 3, oid::bigint, null, 'refresh materialized view ' || target from ${relations} r where relkind = 'm'
		order by stage, place`;
}

function writerOf(session: SqlSession, reader: PostgresReader): TableWriter {
	const run = runnerOf(session);
	return {
		dialect: 'postgres',
		tables: () => reader.tables(),
		count: (table) => reader.count(table),
		rows: (table) => reader.rows(table),
		sequences: () => reader.sequences(),
		run,
		// Unlike DELETE, it never cascades to the table of another app.
		clear: (table) => run(`truncate only ${reader.targetOf(table)}`),
		async insert(table, rows) {
			const invalid = rows.map((row) => table.columns[row.findIndex(isInvalidText)]).find(Boolean);
			if (invalid) throw new Error(`a string in the column ${invalid.name} is not valid UTF-8`);
			const names = table.columns.map(({ name }) => quoted(name));
			const values = table.columns.map(({ type }, index) => `(given ->> ${index})::${type}`);
			const list = names.length > 0 ? `(${names})` : '';
			const start = `insert into ${reader.targetOf(table)} ${list} overriding system value select ${values} from jsonb_array_elements(`;
			return session.query({
				strings: [start, '::text::jsonb) as given'],
				values: [JSON.stringify(rows.map((row) => row.map(textOf)))],
			});
		},
		advance: (sequences, tables) => advance(run, reader, sequences, tables),
	};
}

async function advance(
	run: Run,
	reader: PostgresReader,
	given: readonly Sequence[],
	tables: readonly Table[],
): Promise<void> {
	for (const { name, oid, owner, largest } of await reader.allSequences()) {
		const same = given.find((one) => one.name === name);
		if (same === undefined && !tables.some((table) => table.name === owner)) continue;
		// SQLite names a sequence after its table, and has none for a key without `autoincrement`.
		const ofTable = given.find((one) => one.name === owner);
		const value = same?.value ?? `greatest(0, ${ofTable?.value ?? null}, (${largest})::bigint)`;
		// The value before the first one is out of range.
		await run(`
			select setval(seqrelid, least(greatest(${value}, seqmin), seqmax)::bigint, ${value} between seqmin and seqmax)::text
			from pg_sequence where seqrelid = ${oid}`);
	}
}

function textOf(value: Value): string | number | null {
	if (value === null || typeof value !== 'object') return value;
	if ('base64' in value) return `\\x${Buffer.from(value.base64, 'base64').toString('hex')}`;
	return 'real' in value ? value.real : value.integer;
}
