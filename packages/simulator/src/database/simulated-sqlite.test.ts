import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Chance } from '../kernel/chance.ts';
import { SimulatedSqlite } from './simulated-sqlite.ts';

function storage(seed = 1) {
	let nowMs = Date.UTC(2026, 0, 2, 3, 4, 5);
	const random = new Chance(seed).stream('sqlite');
	const sqlite = new SimulatedSqlite({ wallMs: () => nowMs++, uint32: () => random.uint32() });
	const writer = (synchronous: 'full' | 'normal') => {
		const connection = sqlite.connect();
		connection.exec(`pragma synchronous = ${synchronous}`);
		return connection;
	};
	const numbers = () => sqlite.rows('select n from t order by n').map(({ n }) => Number(n));
	return { sqlite, writer, numbers, random };
}

const create = 'create table t (n integer primary key, r text default (hex(randomblob(4))))';

test('a crash keeps every commit and rolls back what is open', () => {
	for (const synchronous of ['full', 'normal'] as const) {
		const { sqlite, writer, numbers } = storage();
		const connection = writer(synchronous);
		connection.exec(create);
		connection.exec('insert into t (n) values (1)');
		connection.exec('begin; insert into t (n) values (2)');
		assert.deepEqual(numbers(), [1], 'an observer sees what is committed');
		sqlite.disconnect();
		assert.deepEqual(numbers(), [1]);
		assert.throws(() => connection.exec('select 1'), /closed/);
		sqlite.close();
	}
});

test("the shortcut for the platform's clock has the result of SQLite", () => {
	const sqlite = new SimulatedSqlite({ wallMs: () => 1_767_323_045_678.9, uint32: () => 0 });
	const [row] = sqlite.rows(
		"select unixepoch('now', 'subsec') as short, unixepoch('NOW', 'subsec') as long",
	);
	assert.deepEqual({ ...row }, { short: 1_767_323_045.678, long: 1_767_323_045.678 });
	sqlite.close();
});

test('a power loss keeps what was synced, and of later commits only the first ones', async () => {
	await fc.assert(
		fc.property(fc.nat(), fc.nat({ max: 8 }), fc.nat({ max: 8 }), (seed, synced, unsynced) => {
			const { sqlite, writer, numbers, random } = storage(seed);
			const connection = writer('full');
			connection.exec(create);
			for (let n = 1; n <= synced; n++) connection.exec(`insert into t (n) values (${n})`);
			connection.exec('pragma synchronous = normal');
			for (let n = 1; n <= unsynced; n++) {
				connection.exec(`begin; insert into t (n) values (${synced + n}); commit`);
			}
			connection.exec('begin');
			connection.prepare('insert into t (n) values (?)').run([999n]);
			const before = sqlite.rows('select * from t order by n').map((row) => ({ ...row }));
			const lost = sqlite.losePower(random);
			assert.ok(lost <= unsynced);
			const kept = numbers();
			const expected = Array.from({ length: synced + unsynced - lost }, (_, index) => index + 1);
			assert.deepEqual(kept, expected);
			// The restored data is the same, including the values that were random at the time.
			const after = sqlite.rows('select * from t order by n').map((row) => ({ ...row }));
			assert.deepEqual(after, before.slice(0, after.length));
			writer('full').exec('insert into t (n) values (5000)');
			assert.equal(sqlite.losePower(random), 0);
			assert.equal(numbers().at(-1), 5_000);
			sqlite.close();
		}),
		{ numRuns: 60 },
	);
});

test('over many power losses everything unsynced is lost at times, and nothing at others', () => {
	const losses = new Set<number>();
	for (let seed = 0; seed < 40; seed++) {
		const { sqlite, writer, random } = storage(seed);
		const connection = writer('normal');
		connection.exec(create);
		for (let n = 1; n <= 3; n++) connection.exec(`insert into t (n) values (${n})`);
		losses.add(sqlite.losePower(random));
		sqlite.close();
	}
	assert.deepEqual([...losses].sort(), [0, 1, 2, 3, 4]);
});

test('a synced commit makes those before it durable', () => {
	const { sqlite, writer, numbers, random } = storage();
	const connection = writer('normal');
	connection.exec(create);
	connection.exec('insert into t (n) values (1)');
	connection.exec('pragma synchronous = full');
	connection.exec('insert into t (n) values (2)');
	assert.equal(sqlite.losePower(random), 0);
	assert.deepEqual(numbers(), [1, 2]);
	sqlite.close();
});

test('listeners hear of every commit that wrote, when an observer can see it, and of no reading', () => {
	const { sqlite, writer, numbers } = storage();
	const seen: number[] = [];
	const connection = writer('full');
	connection.exec(create);
	sqlite.onCommit(() => seen.push(numbers().length));
	connection.exec('begin; insert into t (n) values (1); insert into t (n) values (2); commit');
	connection.exec('begin');
	connection.prepare('insert into t (n) values (?)').run([3n]);
	assert.deepEqual(seen, [2]);
	connection.exec('commit');
	connection.prepare('select * from t').all([]);
	assert.throws(() => connection.prepare('insert into t (n) values (?)').run([1n]));
	assert.deepEqual(seen, [2, 3]);
	sqlite.close();
});

test('a semicolon in a comment or a string does not hide the write of a script', () => {
	const starts = [
		'-- Euros before; values are cents now\n',
		'/*; select */',
		"select '--;', 1 as [/*];",
	];
	for (const start of starts) {
		const { sqlite, writer, numbers } = storage();
		const connection = writer('full');
		connection.exec(create);
		connection.exec('begin');
		connection.exec(`${start} insert into t (n) values (1) /**/`);
		assert.deepEqual(numbers(), [], start);
		connection.exec('commit');
		assert.deepEqual(numbers(), [1], start);
		sqlite.close();
	}
});

test('a checkpoint syncs commits without repeating them', (t) => {
	const { sqlite, writer } = storage();
	t.after(() => sqlite.close());
	const rows = () => sqlite.rows('select t.rowid, r, schema_version from t, pragma_schema_version');
	writer('full').exec(
		'create table t (r); insert into t values (1), (2); delete from t where r = 1',
	);
	// The second round continues on the restored database.
	for (let round = 0; round < 2; round++) {
		const insert = writer('normal').prepare('insert into t values (hex(randomblob(1)))');
		const { impureCalls } = sqlite;
		for (let count = 0; count < 410; count++) insert.run([]);
		assert.equal(sqlite.impureCalls - impureCalls, 410);
		const before = rows();
		assert.equal(sqlite.losePower({ next: () => 0.3 }), 7);
		assert.deepEqual(rows(), before.slice(0, -7));
	}
});

test('a connection keeps its statements and its transaction when the content is replaced', () => {
	const [{ sqlite, writer, numbers }, other] = [storage(), storage()];
	other.writer('full').exec(`${create}; insert into t (n) values (1), (2)`);
	const connection = writer('full');
	connection.exec(create);
	const count = connection.prepare('select count(*) as n from t');
	assert.equal(count.all([])[0]?.n, 0);
	connection.exec('begin; insert into t (n) values (3)');
	sqlite.replace(other.sqlite.serialize());
	assert.equal(count.all([])[0]?.n, 3);
	connection.exec('commit');
	assert.deepEqual(numbers(), [1, 2, 3]);
	sqlite.close();
	other.sqlite.close();
});
