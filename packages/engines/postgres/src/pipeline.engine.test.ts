import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type FlotillaError, sql } from 'flotilla';
import { PostgresConnection } from './connection.ts';
import { codeOf, isStale } from './postgres-errors.ts';
import { StatementTexts } from './statement-texts.ts';
import { openPostgresProxy } from './testing-proxy.ts';
import { runAsAdministrator } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = server === '' && 'FLOTILLA_POSTGRES_URL is not set';

const WRITE = { readOnly: false, losses: 0 };
const SNAPSHOT = { readOnly: true, endsAtOnce: true, losses: 0 };

const insert = (id: number) => sql`insert into items (id) values (${id})`;
const divide = (by: number) => sql`select 6 / ${by}::int as n`;

for (const query of ['', '?pgbouncer=true']) {
	describe(`flights ${query === '' ? 'to a server' : 'as to a pooler'}`, { skip }, () => {
		test('the requests of one turn share a packet, also at their first use', async () => {
			await using subject = await open(query);
			const { connection, proxy } = subject;
			const before = proxy.packets;
			const requests: Promise<unknown>[] = [
				connection.takeTurn({ ...WRITE, statementTimeoutMs: 5_000 }),
			];
			for (let id = 0; id < 30; id++) {
				requests.push(connection.savepoint(), connection.execute(insert(id)));
				await Promise.resolve();
			}
			await Promise.all([...requests, connection.commit()]);
			assert.equal(proxy.packets - before, 1);
			assert.equal((await subject.ids()).length, 30);
		});

		test('a failure skips the rest of its transaction, and nothing after it', async () => {
			await using subject = await open(query);
			const { connection } = subject;
			const outcomes = await inOrder([
				connection.execute(insert(1), WRITE),
				connection.execute(insert(1)),
				connection.savepoint(),
				connection.execute(insert(2)),
				connection.commit(),
				connection.execute(insert(3), WRITE),
				connection.commit(),
			]);
			assert.deepEqual(outcomes, ['ok', '23505', '25P02', '25P02', '25P02', 'ok', 'ok']);
			assert.deepEqual(await subject.ids(), [3]);
		});

		test('a return to a savepoint takes effect, whenever it is requested', async () => {
			await using subject = await open(query);
			const { connection } = subject;
			const first = [
				connection.execute(insert(1), WRITE),
				connection.savepoint(),
				connection.execute(insert(2)),
				connection.execute(divide(0)),
				connection.rollBackToSavepoint(),
				connection.execute(insert(3)),
				connection.savepoint(),
				connection.execute(insert(3)),
			];
			const outcomes = inOrder(first);
			await nextTurn();
			const later = await inOrder([
				connection.execute(insert(4)),
				connection.rollBackToSavepoint(),
				connection.execute(insert(5)),
				connection.commit(),
			]);
			assert.deepEqual(await outcomes, ['ok', 'ok', 'ok', '22012', 'ok', 'ok', 'ok', '23505']);
			assert.deepEqual(later, ['25P02', 'ok', 'ok', 'ok']);
			assert.deepEqual(await subject.ids(), [1, 3, 5]);
		});

		test('snapshots share a packet, but neither a transaction nor a failure', async () => {
			await using subject = await open(query);
			const { connection, proxy } = subject;
			const before = proxy.packets;
			const id = sql`select virtualtransaction as id from pg_locks where pid = pg_backend_pid() limit 1`;
			const results = await Promise.all([1, 2, 3].map(() => connection.execute(id, SNAPSHOT)));
			assert.equal(proxy.packets - before, 1);
			assert.equal(new Set(results.map(({ rows }) => rows[0]?.id)).size, 3);
			const statements = [divide(1), divide(0), insert(1), divide(2), insert(2)];
			const outcomes = await inOrder(statements.map((one) => connection.execute(one, SNAPSHOT)));
			assert.deepEqual(outcomes, ['ok', '22012', '25006', 'ok', '25006']);
		});

		test('a value that its type would change never commits, also at the first use', async () => {
			await using subject = await open(query);
			const { connection } = subject;
			for (const [id, weight] of [0.123456789, 0.5, 16_777_217].entries()) {
				await inOrder([
					connection.execute(sql`insert into items values (${id}, ${weight})`, WRITE),
					connection.commit(),
				]);
			}
			assert.deepEqual(await subject.ids(), [1]);
		});

		test('a turn sees all that the turn before it has committed, and its wait times out', async () => {
			await using subject = await open(query);
			const { connection } = subject;
			const other = await subject.connect();
			// The second round uses prepared statements.
			for (const id of [1, 2]) {
				await Promise.all([connection.takeTurn(WRITE), connection.execute(insert(id))]);
				await assert.rejects(other.takeTurn({ ...WRITE, statementTimeoutMs: 20 }), {
					details: { isTimeout: true },
				});
				await other.rollBack();
				const turn = other.takeTurn({ ...WRITE, statementTimeoutMs: 5_000 });
				const waiting = sql`select from pg_locks where relation = 'flotilla_turn'::regclass and not granted`;
				while ((await connection.execute(waiting)).rows.length === 0);
				await Promise.all([connection.commit(), turn]);
				assert.equal((await other.execute(sql`select id from items`)).rows.length, id);
				await other.commit();
			}
		});
	});
}

test('a changed table fails one statement once, however many are prepared', { skip }, async () => {
	await using subject = await open('');
	const { connection } = subject;
	const [all, some] = [sql`select * from items`, sql`select * from items limit 1`];
	for (const statement of [all, all, some, some]) await connection.execute(statement, SNAPSHOT);
	await runAsAdministrator(server, `alter table ${subject.schema}.items add column note text`);
	await assert.rejects(connection.execute(all, SNAPSHOT), (error: FlotillaError) => isStale(error));
	for (const statement of [all, some]) await connection.execute(statement, SNAPSHOT);
});

/** Returns `ok` or the SQLSTATE of each request, and checks that they settle in their order. */
async function inOrder(requests: readonly Promise<unknown>[]): Promise<unknown[]> {
	const outcomes: unknown[] = [];
	const record = (index: number, outcome: unknown): void => {
		assert.equal(index, outcomes.length);
		outcomes.push(outcome);
	};
	await Promise.all(
		requests.map((request, index) =>
			request.then(
				() => record(index, 'ok'),
				(error) => record(index, codeOf(error)),
			),
		),
	);
	return outcomes;
}

async function open(query: string) {
	const opened = new AsyncDisposableStack();
	const schema = `flights_${randomUUID().slice(0, 8)}`;
	await runAsAdministrator(
		server,
		`create schema ${schema} create table items (id int primary key, weight real) create table flotilla_turn ()`,
	);
	opened.defer(
		async () => void (await runAsAdministrator(server, `drop schema ${schema} cascade`)),
	);
	const proxy = opened.use(await openPostgresProxy(server));
	const texts = new StatementTexts();
	const connect = async (): Promise<PostgresConnection> => {
		const names = { name: 'flights', physicalName: schema, schema };
		const url = `${proxy.url}${query}`;
		const one = await PostgresConnection.open({ ...names, url, statementTimeoutMs: 30_000, texts });
		return opened.adopt(one, () => one.close());
	};
	const connection = await connect();
	return {
		schema,
		proxy,
		connection,
		connect,
		async ids(): Promise<unknown[]> {
			const { rows } = await connection.execute(sql`select id from items order by id`, SNAPSHOT);
			return rows.map(({ id }) => id);
		},
		[Symbol.asyncDispose]: () => opened.disposeAsync(),
	};
}
