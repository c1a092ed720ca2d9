import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { postgres } from '@flotilla/postgres';
import { FlotillaError, type Sql, sql } from 'flotilla';
import type { Database, Databases, SqlSession } from 'flotilla/engine';
import { type Address, run } from 'flotilla/run';
import {
	decisionsMigration,
	forgetCommit,
	recover,
} from '../../../packages/flotilla/src/features/two-phase-commit/decisions.ts';
import {
	Dollars,
	Euros,
	Exchange,
	type ExchangeSettings,
	Mail,
	market,
	Orders,
} from './exchange-process.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';
const file = fileURLToPath(new URL('./exchange-process.ts', import.meta.url));
const names = ['euros', 'dollars', 'exchange', 'orders', 'mail'];

/** A service that does not hear the decision, because the coordinator ends at that moment. */
const deaf = {
	'one has voted': [],
	'both have voted': [],
	'it is decided, and nobody knows': ['euros', 'dollars'],
	'one has heard the decision': ['dollars'],
} as const;

for (const [moment, unheard] of Object.entries(deaf)) {
	test(`both databases agree when the coordinator is killed: ${moment}`, { skip }, async () => {
		await using opened = new AsyncDisposableStack();
		const url = server ?? '';
		const prefix = `atomic_${randomUUID().slice(0, 8)}_`;
		opened.defer(() => dropSchemas(url, prefix));
		const dataDir = await mkdtemp(join(tmpdir(), 'atomic-'));
		opened.defer(() => rm(dataDir, { recursive: true }));

		let exchange: ChildProcess | undefined;
		let address: Address | undefined;
		const missed = new Set<string>(unheard);
		const inUse: Database[] = [];
		const databases = withDecisions(postgres({ url, layout: 'schema', prefix }), inUse, (name) => {
			if (!missed.delete(name)) return;
			exchange?.kill('SIGKILL');
			throw new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', 'The decision is not heard.');
		});
		const token = randomUUID();
		const fleet = await run(
			market(() => {}),
			{
				dataDir: join(dataDir, 'others'),
				databases,
				operations: false,
				logLevel: 'error',
				serve: names.filter((name) => name !== 'exchange'),
				transport: {
					token,
					listen: { host: '127.0.0.1', port: 0 },
					registry: {
						instancesOf: (name) => (name.startsWith('exchange') && address ? [address] : []),
					},
				},
			},
		);
		opened.defer(() => fleet.close());
		const start = async (dieAt: string): Promise<void> => {
			const port = fleet.address?.port ?? 0;
			const settings: ExchangeSettings = {
				url,
				prefix,
				token,
				port,
				dieAt,
				dataDir: join(dataDir, 'exchange'),
			};
			exchange = fork(file, [JSON.stringify(settings)]);
			[address] = (await once(exchange, 'message')) as [Address];
		};
		opened.defer(() => void exchange?.kill('SIGKILL'));

		await start(moment);
		const exited = once(exchange as unknown as ChildProcess, 'exit');
		const change = () =>
			fleet.client(Exchange).toDollars({ amount: 5 }, { idempotencyKey: 'once', timeoutMs: 3_000 });
		const first = change().catch((error: unknown) => error);
		await exited;
		await first;

		const inDoubt = async (): Promise<number> =>
			(await Promise.all(inUse.map((database) => database.prepared()))).flat().length;
		assert.ok((await inDoubt()) > 0, 'something is in doubt');
		await fleet.client(Orders).place({ id: 'a', amount: 7 });
		while ((await fleet.client(Mail).sum()).amount < 7) await sleep(20);
		assert.ok((await inDoubt()) > 0, 'the events of others did not wait for it');

		await start('never');
		const result = await untilResponse(change);
		assert.deepEqual(result, { amount: 5 });
		while ((await inDoubt()) > 0) await sleep(50);
		const { amount: euros } = await fleet.client(Euros).balance();
		const { amount: dollars } = await fleet.client(Dollars).balance();
		assert.deepEqual({ euros, dollars }, { euros: -5, dollars: 5 });
	});
}

async function untilResponse<T>(call: () => Promise<T>): Promise<T> {
	for (;;) {
		try {
			return await call();
		} catch (error) {
			if ((error as FlotillaError).code === 'FLOTILLA_HANDLER_FAILED') throw error;
			await sleep(100);
		}
	}
}

test('a recovery has an outcome while its commit is being forgotten', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const url = server ?? '';
	const prefix = `atomic_${randomUUID().slice(0, 8)}_`;
	opened.defer(() => dropSchemas(url, prefix));
	const databases = postgres({ url, layout: 'schema', prefix });
	const database = await databases.open('exchange', { directory: '' });
	opened.defer(() => database.close());
	await database.exclusive((session) =>
		session.script(
			`${decisionsMigration.sql} insert into flotilla_decisions values ('one', 'commit', '[]', 0)`,
		),
	);
	const begun = Promise.withResolvers<void>();
	const forgotten = begun.promise.then(() => forgetCommit(database, 'one'));
	const isForgottenOrWaiting = sql`
		select 1 where not exists (select 1 from flotilla_decisions)
			or exists (select 1 from pg_locks where pg_backend_pid() = any (pg_blocking_pids(pid)))`;
	const forgetting = (session: SqlSession) => ({
		query: async (statement: Sql) => {
			const result = await session.query(statement);
			begun.resolve();
			while ((await session.query(isForgottenOrWaiting)).rows.length === 0);
			return result;
		},
	});
	const transaction: Database['transaction'] = (work, isolation) =>
		database.transaction((session) => work(forgetting(session) as never), isolation);
	assert.equal(await recover({ transaction } as Database, 'one', 0), 'commit');
	await forgotten;
});

async function dropSchemas(url: string, prefix: string): Promise<void> {
	const databases = postgres({ url, layout: 'schema', prefix });
	const broom = await databases.open('broom', { directory: '' });
	const drops = [...names, 'broom'].map((name) => `drop schema if exists ${prefix}${name} cascade`);
	await broom.exclusive((session) => session.script(drops.join(';')));
	await broom.close();
}

/** Calls `before` before each decision about a prepared transaction. Adds each opened database to `opened`. */
function withDecisions(
	databases: Databases,
	opened: Database[],
	before: (name: string) => void,
): Databases {
	return {
		open: async (name, options) => {
			const database = await databases.open(name, options);
			const delegate: Database = {
				name,
				dialect: database.dialect,
				kind: database.kind,
				transaction: (work, isolation) => database.transaction(work, isolation),
				snapshot: (work, isolation) => database.snapshot(work, isolation),
				exclusive: (work) => database.exclusive(work),
				prepare: (id, work) => database.prepare(id, work),
				decide: async (id, outcome) => {
					before(name);
					await database.decide(id, outcome);
				},
				prepared: () => database.prepared(),
				notify: (message) => database.notify(message),
				onNotify: (listener) => database.onNotify(listener),
				close: () => database.close(),
			};
			opened.push(delegate);
			return delegate;
		},
	};
}
