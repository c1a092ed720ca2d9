// A gate is a row that every transaction of some work locks with a shared lock, and that must be open. So a process with an
// old belief commits nothing, and once a gate has closed, all transactions that passed it have ended.
//
// `flotilla_tenants` has one for each tenant that the shard serves or has served. `flotilla_gates` has two more.

import { batched, rowSource } from '../../../database/rows/batched-rows.ts';
import { issue } from '../../../database/session/issue.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import { isFlotillaError } from '../../../errors/flotilla-error.ts';
import type { BatchKind, Database, Dialect, SqlSession } from '../../../host/database.ts';
import type { Gate } from '../model/move-life.ts';

/** Names a gate. */
export interface GateKey {
	readonly table: Sql;
	readonly name: string;
}

const [tenants, gates] = [sql`flotilla_tenants`, sql`flotilla_gates`];

export function gateOf(tenant: string): GateKey {
	return { table: tenants, name: tenant };
}

/** For schedules, which work for all tenants of the shard. It is closed while a tenant leaves or arrives. */
export const schedulesGate: GateKey = { table: gates, name: 'schedules' };

/** For the rows of tenants that the shard does not know. It is open while there is no other shard. */
export const strangersGate: GateKey = { table: gates, name: 'strangers' };

/** The versions of that gate: while the tenants are counted, and once the map has them all. */
export const strangersVersions = { counting: 1, counted: 2 } as const;

/** The error of a check has this word. */
export const strangerMark = 'flotilla_strangers';

export function isStrangerError(error: unknown): boolean {
	return isFlotillaError(error) && error.message.includes(strangerMark);
}

export async function readGate(
	session: SqlSession,
	{ table, name }: GateKey,
): Promise<Gate | undefined> {
	const { rows } = await session.query(
		sql`select state, version from ${table} where name = ${name}`,
	);
	const [row] = rows;
	return row && { state: row.state as Gate['state'], version: Number(row.version) };
}

/** Creates a gate, unless it exists. */
export async function addGate(
	session: SqlSession,
	{ table, name }: GateKey,
	{ state, version }: Gate,
): Promise<void> {
	await session.query(sql`
		insert into ${table} (name, state, version) values (${name}, ${state}, ${version}) on conflict (name) do nothing`);
}

/** Changes or creates a gate, unless it has reached that version. Returns whether it has done so. */
export async function advanceGate(
	session: SqlSession,
	{ table, name }: GateKey,
	{ state, version }: Gate,
): Promise<boolean> {
	const { changes } = await session.query(sql`
		insert into ${table} (name, state, version) values (${name}, ${state}, ${version})
		on conflict (name) do update set state = excluded.state, version = excluded.version
		where ${table}.version < excluded.version`);
	return changes > 0;
}

/** Changes the state of a gate that is as expected, and keeps it locked. Returns whether it was. */
export async function switchGate(
	session: SqlSession,
	{ table, name }: GateKey,
	from: Gate,
	to: Gate['state'],
): Promise<boolean> {
	const { changes } = await session.query(sql`
		update ${table} set state = ${to} where name = ${name} and state = ${from.state} and version = ${from.version}`);
	return changes > 0;
}

/** Closes a gate, and resolves when no transaction that has passed it can commit any more. */
export async function closeGate(database: Database, key: GateKey, version: number): Promise<void> {
	const { table, name } = key;
	// This waits for nobody, and turns new transactions away. They could otherwise share the lock forever.
	await database.transaction(
		(session) => advanceGate(session, key, { state: 'closed', version }),
		'read-committed',
	);
	// Only a delete conflicts with the lock. It waits for its holders, and fails those whose snapshot has the open gate.
	await database.exclusive(async (session) => {
		const { changes } = await session.query(
			sql`delete from ${table} where name = ${name} and state = 'closed' and version = ${version}`,
		);
		if (changes > 0) await addGate(session, key, { state: 'closed', version });
	});
}

/** Fails the transaction unless a gate stays open until its commit. It costs no round trip. */
export function passGate(session: SqlSession, { table, name }: GateKey, dialect: Dialect): void {
	const kind = table === tenants ? tenantChecks : gateChecks;
	const rows = [{ name }];
	issue(session, batched(kind.write(rows, dialect) as Sql, { kind, rows }));
}

/** The guard of an unsharded table sets this for its transaction. */
export const unshardedSetting = 'flotilla.unsharded';

/** Fails a transaction on PostgreSQL that has written an unsharded table. It costs no round trip. */
export function keepUnsharded(session: SqlSession): void {
	issue(session, batched(unshardedCheck, { kind: unshardedChecks, rows: [{}] }));
}

const unshardedCheck = sql`
	insert into flotilla_strangers (tenant) select null where current_setting(${unshardedSetting}, true) <> ''`;

const unshardedChecks: BatchKind<object> = { tables: [strangerMark], write: () => unshardedCheck };

const checkedRows = rowSource<{ readonly name: string }>({ name: 'text' });

function checksOf(table: Sql): BatchKind<{ readonly name: string }> {
	return {
		tables: [strangerMark],
		write: (rows, dialect) => sql`
			insert into flotilla_strangers (tenant) select null from ${checkedRows(rows, dialect)}
			where not exists (select 1 from ${table} as gate where gate.name = batch.name and gate.state = 'open'
				${dialect === 'postgres' ? sql`for key share` : sql``})`,
	};
}

const [tenantChecks, gateChecks] = [checksOf(tenants), checksOf(gates)];
