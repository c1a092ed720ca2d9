import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { migrate } from '../../database/migrations/migrate.ts';
import { setBased } from '../../database/statements/set-based.ts';
import { identifier, type Sql, sql } from '../../database/statements/sql.ts';
import type { Database, SqlSession } from '../../host/database.ts';
import { attemptsMigration, sweepAttempts } from '../../work/attempt-store.ts';
import { idempotencyMigrations } from '../../work/idempotency-migrations.ts';
import { alignCursor } from '../events/store/backfill.ts';
import { erasePerson } from '../events/store/mentions.ts';
import { messagingMigrations } from '../events/store/migrations.ts';
import { dropReader, renewReader } from '../events/store/readers.ts';
import { addStartPoints, expireStartPoints } from '../events/store/start-points.ts';
import { decisionsMigration, recover } from '../two-phase-commit/decisions.ts';
import { TestMembers } from './testing-members.ts';

let group: TestMembers;
let databases = 0;
before(async () => {
	group = await TestMembers.start();
});
after(() => group[Symbol.asyncDispose]());

/** The copies of a new database at two members. */
async function copies(): Promise<readonly [Database, Database]> {
	const name = `test-${databases++}`;
	const both = await Promise.all([group.open('a', name), group.open('b', name)]);
	const platform = [
		...idempotencyMigrations,
		...messagingMigrations,
		attemptsMigration,
		decisionsMigration,
	];
	await migrate(both[0], { platform, service: [] }, group.host);
	return both;
}

/** So many keys of 5 kB exceed one write. Longer than real ones, they keep the test fast. */
const many = 900;
const keys = sql`(
	with recursive numbers (n) as (select 1 union all select n + 1 from numbers where n < ${many})
	select n, n || hex(zeroblob(2500)) as key from numbers)`;

const write = (database: Database, statement: Sql) =>
	database.transaction((session) => session.query(setBased(statement)));

async function count(database: Database, table: string, where = sql`1 = 1`): Promise<unknown> {
	const select = sql`select count(*) as count from ${identifier(table)} where ${where}`;
	return (await database.snapshot((session) => session.query(select))).rows[0]?.count;
}

test('a subscription to many earlier events begins, ends and expires, and its reader is dropped', async () => {
	const [a, b] = await copies();
	const [reader, event, dayMs] = ["it's", 'orders@1/placed', 86_400_000];
	const renew = (events: string[], nowMs: number, known = events) =>
		a.transaction((session) => renewReader(session, { subscriber: reader, events, known }, nowMs));
	const subscribe = async (nowMs: number): Promise<void> => {
		await a.transaction((t) =>
			addStartPoints(t, { reader, events: [event], position: sql`0` }, nowMs),
		);
		await renew([event], nowMs);
		await a.transaction((session) => alignCursor(session, reader, nowMs));
		assert.equal(await count(b, 'flotilla_missed'), many);
	};
	const unsubscribe = async (nowMs: number): Promise<void> => {
		await renew([], nowMs);
		await a.transaction((session) => alignCursor(session, reader, nowMs));
	};
	await write(
		a,
		sql`insert into flotilla_log (entry, position, id, event, ordering_key, data, context, emitted_at_ms)
			select n, n, n, ${event}, key, '{}', '{}', 0 from ${keys}`,
	);
	await subscribe(0);

	await write(a, sql`delete from flotilla_missed`);
	await write(a, sql`update flotilla_parked set position = 0, next_at_ms = 1`);
	await renew([event], 0, [event, 'orders@1/new']);
	assert.equal(await count(b, 'flotilla_parked', sql`next_at_ms = 0`), many);
	await unsubscribe(dayMs);
	assert.equal(await count(b, 'flotilla_missed'), many);
	await a.transaction((session) => expireStartPoints(session, 30 * dayMs));
	assert.equal(await count(b, 'flotilla_missed'), 0);

	await write(a, sql`delete from flotilla_parked`);
	await subscribe(30 * dayMs);
	await a.transaction((session) => dropReader(session, reader));
	for (const table of ['flotilla_missed', 'flotilla_parked'])
		assert.equal(await count(b, table), 0);
});

test('a person with many recorded results is erased, also in a group behind another transaction', async () => {
	const [a, b] = await copies();
	const outcome = 'answer';
	await write(
		a,
		sql`insert into flotilla_once (scope, key, input_digest, outcome, value, expires_at_ms)
			select '', key, '', ${outcome}, '"Ada"', 0 from ${keys}`,
	);
	await write(a, sql`insert into flotilla_mentions select 'ada', '', key from ${keys}`);
	await Promise.all(['bob', 'ada'].map((one) => a.transaction((t) => erasePerson(t, one))));
	assert.equal(await count(b, 'flotilla_once', sql`value = '"done"'`), many);
	assert.equal(await count(b, 'flotilla_mentions'), 0);
});

test('many old attempts and decisions are swept', async () => {
	const [a, b] = await copies();
	await write(a, sql`insert into flotilla_attempts select key, '', 1, 0 from ${keys}`);
	await write(a, sql`insert into flotilla_decisions select key, 'abort', '[]', 0 from ${keys}`);
	await a.transaction(async (session) => sweepAttempts(session, 1));
	await recover(a, 'new', 1e12);
	assert.equal(await count(b, 'flotilla_attempts'), 0);
	assert.equal(await count(b, 'flotilla_decisions'), 1);
});

test('a set-based statement and the rows around it are rolled back with their transaction, in any place of a group', async () => {
	const [a, b] = await copies();
	const add = (name: string, fails: boolean) => async (session: SqlSession) => {
		await session.query(sql`insert into flotilla_attempts values (${name}, '', 0, 0)`);
		await session.query(setBased(sql`update flotilla_attempts set crashes = crashes - ${-1}`));
		await session.query(sql`update flotilla_attempts set worker = worker || ${name}`);
		if (fails) throw new Error('on purpose');
	};
	for (const names of ['Ab', 'cD']) {
		await Promise.allSettled([...names].map((name) => a.transaction(add(name, name < 'a'))));
	}
	await a.prepare('aborted', add('e', false));
	await b.decide('aborted', 'abort');
	await a.prepare('committed', add('f', false));
	await b.decide('committed', 'commit');
	const select = sql`select worker || crashes as row from flotilla_attempts order by work`;
	for (const copy of [a, b]) {
		const { rows } = await copy.snapshot((session) => session.query(select));
		assert.deepEqual(
			rows.map(({ row }) => row),
			['bcf3', 'cf2', 'f1'],
		);
	}
});

test('a migration of the platform changes any number of rows', async () => {
	const name = `test-${databases++}`;
	const [a, b] = await Promise.all([group.open('a', name), group.open('b', name)]);
	const table = { name: 'table', sql: 'create table words (word text primary key, state text)' };
	const text = "update words set state = 'new';";
	await migrate(a, { platform: [table], service: [] }, group.host);
	await write(a, sql`insert into words select key, 'old' from ${keys}`);
	await migrate(a, { platform: [table, { name: 'states', sql: text }], service: [] }, group.host);
	assert.equal(await count(b, 'words', sql`state = 'new'`), many);
});
