import type { Service } from 'flotilla';
import type { Database, SqlSession } from 'flotilla/engine';
import { isInvalidText, type Sequence, type Table, type Value } from '../snapshot/format.ts';
import { literal, quoted, type TableWriter } from '../tables.ts';
import { PostgresReader } from './postgres-reader.ts';
import { type Run, runnerOf, searchPathSwitch } from './session.ts';
import { resume, type Suspension, suspend } from './suspensions.ts';

/** The database of a service, and the work that replaces its rows. */
export interface Replacement {
	readonly database: Database;
	readonly service: Service;
	work(writer: TableWriter): Promise<void>;
}

/**
 * Replaces the rows of services in one database. Those with the same role share a transaction, because their constraints
 * may read each other's tables. Returns warnings.
 */
export async function replaceInPostgres(all: readonly Replacement[]): Promise<readonly string[]> {
	const located: Located[] = [];
	for (const one of all) {
		const [row] = await one.database.exclusive((session) =>
			runnerOf(session)(
				"select current_user::text as role, current_setting('search_path') as path",
			),
		);
		located.push({ ...one, role: String(row?.role), searchPath: String(row?.path) });
	}
	const warnings: string[] = [];
	for (const group of Map.groupBy(located, ({ role }) => role).values()) {
		const { database } = group[0] as Located;
		warnings.push(...(await database.exclusive((session) => replaceAll(session, group))));
	}
	return warnings;
}

interface Located extends Replacement {
	readonly role: string;
	readonly searchPath: string;
}

async function replaceAll(
	session: SqlSession,
	group: readonly Located[],
): Promise<readonly string[]> {
	const run = runnerOf(session);
	// Nobody waits for the target, and a large source may keep this process busy for long.
	await run('set local idle_in_transaction_session_timeout = 0');
	const enter = searchPathSwitch(run);
	const members = group.map((member) => {
		const query: SqlSession['query'] = async (statement) => {
			await enter(member);
			return await session.query(statement);
		};
		return {
			...member,
			session: { query },
			reader: new PostgresReader(runnerOf({ query }), member.service),
		};
	});
	const suspended: Suspension[] = [];
	for (const { session, reader } of members) {
		await reader.applySettings();
		suspended.push(...(await suspend(runnerOf(session), reader.relations)));
	}
	// A table with a deferred check cannot be altered.
	await run('set constraints all immediate');
	for (const { work, session, reader } of members) await work(writerOf(session, reader));
	return await resume(suspended);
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
		clear: (table) => clear(run, reader.targetOf(table)),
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

/**
 * Unlike DELETE, TRUNCATE never cascades to the table of another app. It locks each index, and the server has no room for those of
 * a hundred services, so it skips a table without pages.
 */
function clear(run: Run, target: string): Promise<unknown> {
	const script = `begin if pg_relation_size(${literal(target)}) > 0 then truncate only ${target}; end if; end`;
	return run(`do ${literal(script)}`);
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
