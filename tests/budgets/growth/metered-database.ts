import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StatementSync } from 'node:sqlite';
import { postgres } from '@flotilla/postgres';
import { type Database, type Dialect, nodeHost, type SqlSession } from 'flotilla/engine';
import { migrate } from '../../../packages/flotilla/src/database/migrations/migrate.ts';
import { events } from '../../../packages/flotilla/src/features/events/feature.ts';
import { jobs } from '../../../packages/flotilla/src/features/jobs/feature.ts';
import { sagas } from '../../../packages/flotilla/src/features/sagas/feature.ts';
import { idempotencyMigrations } from '../../../packages/flotilla/src/work/idempotency-migrations.ts';
import { emptyDatabase } from '../../features/orm/empty-database.ts';

/** Steps of SQLite's virtual machine, or the rows and index entries that PostgreSQL has read, including dead ones. */
export interface Cost {
	total: number;
	/** The most within one turn of the event loop. */
	turn: number;
}

export interface MeteredDatabase extends AsyncDisposable {
	readonly database: Database;
	run(...statements: string[]): Promise<void>;
	/** Keeps PostgreSQL from removing the rows that die from now on. */
	holdSnapshot(): Promise<void>;
	measure(work: (database: Database) => Promise<unknown>): Promise<Cost>;
}

/** Opens a database with the tables of the platform. */
export async function meteredDatabase(dialect: Dialect): Promise<MeteredDatabase> {
	await using stack = new AsyncDisposableStack();
	const host = nodeHost();
	const server = dialect === 'postgres' ? stack.use(await emptyDatabase()) : undefined;
	const directory = stack.use(await mkdtempDisposable(join(tmpdir(), 'growth-'))).path;
	const databases = server ? postgres({ url: server.url, layout: 'schema' }) : host.databases;
	const database = await databases.open('sender', { directory });
	stack.defer(() => database.close());
	const ofFeatures = [events, jobs, sagas].flatMap(({ migrations = [] }) => migrations);
	await migrate(
		database,
		{ platform: [...idempotencyMigrations, ...ofFeatures], service: [] },
		host,
	);
	const owned = stack.move();
	return {
		database,
		run: (...statements) =>
			database.transaction(async (session) => {
				for (const text of statements) await session.query({ strings: [text], values: [] });
			}),
		holdSnapshot: async () => {
			await server?.outside.query('begin isolation level repeatable read; select 1');
		},
		measure: (work) => (server ? measureServer : measureEmbedded)(database, work),
		[Symbol.asyncDispose]: () => owned.disposeAsync(),
	};
}

function meter(): { readonly cost: Cost; readonly charge: (units: number) => void } {
	const cost = { total: 0, turn: 0 };
	let inTurn: number | undefined;
	const charge = (units: number): void => {
		if (inTurn === undefined) setImmediate(() => (inTurn = undefined));
		inTurn = (inTurn ?? 0) + units;
		cost.total += units;
		cost.turn = Math.max(cost.turn, inTurn);
	};
	return { cost, charge };
}

/** `stat` is missing from the types of Node. */
type CountingStatement = StatementSync & { stat(counter: 'vmStep'): number };

async function measureEmbedded(
	database: Database,
	work: (database: Database) => Promise<unknown>,
): Promise<Cost> {
	const { cost, charge } = meter();
	using stack = new DisposableStack();
	for (const name of ['run', 'all'] as const) {
		const original: () => unknown = StatementSync.prototype[name];
		function counted(this: CountingStatement, ...values: []): unknown {
			const before = this.stat('vmStep');
			const result = original.apply(this, values);
			charge(this.stat('vmStep') - before);
			return result;
		}
		Object.assign(StatementSync.prototype, { [name]: counted });
		stack.defer(() => void Object.assign(StatementSync.prototype, { [name]: original }));
	}
	await work(database);
	return cost;
}

const rowsRead = `
	select coalesce(sum(pg_stat_get_xact_tuples_returned(oid)), 0) as count from pg_class
	where relnamespace = current_schema()::regnamespace`;

async function measureServer(
	database: Database,
	work: (database: Database) => Promise<unknown>,
): Promise<Cost> {
	const { cost, charge } = meter();
	const read = async (session: SqlSession): Promise<number> =>
		Number((await session.query({ strings: [rowsRead], values: [] })).rows[0]?.count);
	// The counters of a connection are comparable only within one transaction, which must not be shared.
	let last: Promise<unknown> = Promise.resolve();
	const metered: Database['transaction'] = (body) => {
		const result = last.then(() =>
			database.transaction(async (session) => {
				const before = await read(session);
				const value = await body(session);
				charge((await read(session)) - before);
				return value;
			}, 'read-committed'),
		);
		last = result.catch(() => {});
		return result;
	};
	const { name, kind, dialect } = database;
	await work({ name, kind, dialect, transaction: metered, snapshot: metered } as Database);
	return cost;
}
