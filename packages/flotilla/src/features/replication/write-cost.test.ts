import assert from 'node:assert/strict';
import { after, before, type TestContext, test } from 'node:test';
import type { Database } from '../../host/database.ts';
import { NodeDiskFile } from '../../node/disk-file.ts';
import { NodeSqliteConnection } from '../../node/sqlite-connection.ts';
import { inspectMembers } from '../consensus/administration.ts';
import { GroupPort } from '../consensus/group-port.ts';
import { Store } from './store.ts';
import { TestMembers } from './testing-members.ts';

let group: TestMembers;
before(async () => {
	group = await TestMembers.start();
});
after(() => group[Symbol.asyncDispose]());

const script = (database: Database, sql: string) => database.exclusive((t) => t.script(sql));

const write = (database: Database, sql: string, ...values: number[]) =>
	database.transaction((t) => t.query({ strings: sql.split('?'), values }));

/** Returns a function that resolves when three further copies have applied an entry. */
function watchApplies(t: TestContext): () => Promise<void> {
	const { apply } = Store.prototype;
	let applied = (): void => {};
	t.mock.method(Store.prototype, 'apply', function (this: Store, entries: never) {
		return apply.call(this, entries).then(() => applied());
	});
	return () =>
		new Promise((resolve) => {
			let left = 3;
			applied = () => void (--left === 0 && resolve());
		});
}

test("a lone write at the leader costs each member one sync, and reads no member's schema", async (t) => {
	const all = await Promise.all(['a', 'b', 'c'].map((member) => group.open(member, 'counted')));
	await script(all[0] as Database, 'create table t (id integer not null primary key)');
	for (const copy of all) await copy.snapshot(async () => {});
	const leader = all[(await inspectMembers(group)).findIndex(({ role }) => role === 'leader')];
	const appliedByAll = watchApplies(t);
	const spies = Object.entries({
		syncs: t.mock.method(NodeDiskFile.prototype, 'sync').mock,
		messages: t.mock.method(GroupPort.prototype, 'send').mock,
		prepared: t.mock.method(NodeSqliteConnection.prototype, 'prepare').mock,
		scripts: t.mock.method(NodeSqliteConnection.prototype, 'exec').mock,
	}).map(([name, spy]) => ({ name, spy, counts: [] as number[] }));
	for (let id = 0; id < 31; id++) {
		for (const { spy } of spies) spy.resetCalls();
		await Promise.all([appliedByAll(), write(leader as Database, 'insert into t values (?)', id)]);
		for (const { spy, counts } of spies) counts.push(spy.callCount());
	}
	// The medians, because heartbeats add to a few. Each follower gets the entry, acknowledges it, and hears of its commit.
	const medians = spies.map(({ name, counts }) => [name, counts.toSorted((a, b) => a - b)[15]]);
	assert.deepEqual(Object.fromEntries(medians), {
		syncs: 3,
		messages: 6,
		prepared: 1,
		scripts: 10,
	});
});

test("a deferred foreign key and a counter count from their migration on, also another member's", async () => {
	const [a, b] = await Promise.all([group.open('a', 'changing'), group.open('b', 'changing')]);
	await script(a, 'create table t (id integer not null primary key)');
	for (const [id, copy] of [a, b].entries()) await write(copy, 'insert into t values (?)', id);
	await script(a, 'create table n (id integer primary key autoincrement)');
	await b.transaction(async (t) => {
		await t.query({ strings: ['insert into n values (7)'], values: [] });
		await t.query({ strings: ['delete from n where id = 7'], values: [] });
	});
	const { rows } = await write(a, 'insert into n default values returning id');
	assert.equal(rows[0]?.id, 8);

	const [c, d] = await Promise.all([group.open('a', 'deferring'), group.open('b', 'deferring')]);
	await script(c, 'create table t (id integer not null primary key)');
	for (const [id, copy] of [c, d].entries()) await write(copy, 'insert into t values (?)', id);
	await script(c, 'create table r (id int primary key references t deferrable initially deferred)');
	for (const copy of [c, d]) {
		await assert.rejects(write(copy, 'insert into r values (9)'), {
			code: 'FLOTILLA_DATABASE_CONSTRAINT',
		});
	}
});
