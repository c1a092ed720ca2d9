// Transactions that wait past their limit, before their first run or after a conflict.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { sql } from 'flotilla';
import type { QueueLimit, SqlSession } from 'flotilla/engine';
import { nodeHost, ServerDatabase } from 'flotilla/engine';
import { endOfTurn } from 'flotilla/internal';
import connect from 'postgres';
import { PostgresConnection } from './connection.ts';
import { StatementTexts } from './statement-texts.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const tables = `
	create table flotilla_turn ();
	create table notes (id text primary key);
	create function conflict() returns int language plpgsql as 'begin raise serialization_failure; end'`;

/** Its monotonic clock moves only when a test sets `time.nowMs`. */
async function open(opened: AsyncDisposableStack, connectionsMax = 2) {
	const name = `limits_${randomUUID().slice(0, 8)}`;
	const admin = opened.adopt(connect(url, { max: 1, onnotice: () => {} }), (one) => one.end());
	await admin.unsafe(`create schema ${name}; set search_path = ${name}; ${tables}`);
	opened.defer(async () => void (await admin.unsafe(`rollback; drop schema ${name} cascade`)));
	const { clock, random } = nodeHost();
	const time = { nowMs: 0 };
	const connection = { url, name, physicalName: name, schema: name, texts: new StatementTexts() };
	const database = await ServerDatabase.open({
		name,
		dialect: 'postgres',
		connect: () => PostgresConnection.open({ ...connection, statementTimeoutMs: 30_000 }),
		connectionsMax,
		isAlone: true,
		clock: {
			monotonicMs: () => time.nowMs,
			setTimer: (delayMs, callback) => clock.setTimer(delayMs, callback),
			defer: (callback) => clock.defer(callback),
		},
		random,
		endOfTurn,
		rerunShare: 0,
	});
	opened.defer(() => database.close());
	const notes = async () => (await admin`select id from notes`).map(({ id }) => id).sort();
	return { database, time, notes };
}

const late = new Error('It has waited too long.');
const until = (deadlineMs: number): QueueLimit => ({ deadlineMs, rejection: () => late });
const note = (t: SqlSession, id: string) => t.query(sql`insert into notes values (${id})`);

test('late transactions run if no other has committed within their limit', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, time, notes } = await open(opened);
	const ids = ['a', 'b', 'c'];
	const all = ids.map((id) => database.transaction((t) => note(t, id), undefined, until(10)));
	time.nowMs = 10;
	await Promise.all(all);
	assert.deepEqual(await notes(), ids);
});

test('a late transaction that nobody overtakes runs, also after conflicts', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, time, notes } = await open(opened);
	let runs = 0;
	const work = (t: SqlSession) => (++runs < 4 ? t.query(sql`select conflict()`) : note(t, 'a'));
	time.nowMs = 10;
	await database.transaction(work, undefined, until(1));
	assert.deepEqual(await notes(), ['a']);
});

test('among conflicts, exactly the transactions that were not rejected take effect', {
	skip,
}, async () => {
	const plan = fc.record({ conflicts: fc.nat(7), limitMs: fc.option(fc.nat(30)) });
	let rejected = 0;
	const property = async (plans: { conflicts: number; limitMs: number | null }[], size: number) => {
		await using opened = new AsyncDisposableStack();
		const { database, time, notes } = await open(opened, size);
		const committed: string[] = [];
		const all = plans.map(async ({ conflicts, limitMs }, index) => {
			let [runs, isRejected] = [0, false];
			const rejection = (): Error => {
				assert.ok(limitMs !== null && time.nowMs >= limitMs);
				isRejected = true;
				return late;
			};
			const work = async (t: SqlSession) => {
				assert.ok(!isRejected, 'it ran after its rejection');
				time.nowMs++;
				const loses = runs++ < conflicts;
				await note(t, `${index}`);
				if (loses) await t.query(sql`select conflict()`);
			};
			const limit = limitMs === null ? undefined : { deadlineMs: limitMs, rejection };
			try {
				await database.transaction(work, undefined, limit);
				committed.push(`${index}`);
			} catch (error) {
				assert.equal(error, late);
				rejected++;
			}
		});
		await Promise.all(all);
		await database.close();
		assert.deepEqual(await notes(), committed.sort());
	};
	const plans = fc.array(plan, { minLength: 4, maxLength: 10 });
	await fc.assert(fc.asyncProperty(plans, fc.constantFrom(2, 10), property), {
		seed: 1,
		numRuns: 12,
	});
	assert.ok(rejected > 0);
});
