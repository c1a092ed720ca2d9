import assert from 'node:assert/strict';
import { StatementSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import { limits } from '../limits.ts';
import { SimulatedSqlite } from './simulated-sqlite.ts';

const schema = `
	create table Parents (id integer primary key autoincrement);
	create table children (id integer primary key references "PARENTS" on delete cascade);
	create table toys (id integer primary key references children on delete cascade);
	create table leases (id integer primary key);
	create view owned as select id from toys;
	create view counters as select seq from sqlite_sequence;
	insert into parents values (1), (2), (3);
	insert into children values (1), (2), (3);
	insert into toys values (1), (2), (3);`;

function open() {
	let count = 0;
	const sqlite = new SimulatedSqlite({ wallMs: () => ++count * 1_000, uint32: () => ++count });
	const connection = sqlite.connect();
	connection.exec(schema);
	const write = (sql: string) => connection.prepare(sql).run([]);
	return { sqlite, connection, write, [Symbol.dispose]: () => sqlite.close() };
}

/** Returns a function that says how often SQLite has run a query. */
function countRuns(t: TestContext): (sql: string) => number {
	const { all } = StatementSync.prototype;
	const ran: string[] = [];
	t.mock.method(StatementSync.prototype, 'all', function (this: StatementSync, ...values: never[]) {
		ran.push(this.sourceSQL);
		return Reflect.apply(all, this, values);
	});
	return (sql) => ran.filter((one) => one === sql).length;
}

const queries = [
	'select * from parents',
	'select * from main.[Children]',
	'select * from owned',
	'select * from counters',
	'with some as (select * from leases) select * from some',
	'select name from sqlite_schema',
	'select * from "odd""name" union all select 0 from toys',
	'select * from other.notes union all select 0 from toys',
];

const writes = [
	'insert into parents default values',
	'delete from "parents" where id = (select min(id) from parents)',
	'/* a comment */ REPLACE INTO CHILDREN (id) VALUES (3)',
	'with one as (select 2) delete from toys where id in one',
	'insert into leases default values',
	'update leases set id = id + 100',
	'alter table leases add column holder',
	'alter table toys rename column id to number',
	'create temp table parents (id)',
	'insert into [odd"name] values (1)',
	'insert into notes values (1)',
];

/** One at a time, because most of them make every write count for every query. */
const additions = [
	'create index by_id on toys (id)',
	'create trigger grows after insert on leases begin insert into parents values (null); end',
	'create temp trigger shrinks after insert on leases begin delete from toys; end',
	'create table [odd"name] (id)',
	"attach ':memory:' as other; create table other.notes (id)",
];

function resultOf(run: () => unknown): unknown {
	try {
		return run();
	} catch {
		return 'rejected';
	}
}

for (const addition of additions) {
	test(`a check gets the same rows as a query without the cache, with: ${addition}`, async () => {
		const inAnyOrder = fc.shuffledSubarray(writes, { minLength: writes.length });
		const property = fc.property(inAnyOrder, (statements) => {
			using database = open();
			const { sqlite, connection, write } = database;
			const cached = () => queries.map((query) => resultOf(() => sqlite.rows(query)));
			const direct = () =>
				queries.map((query) => resultOf(() => connection.prepare(query).all([])));
			cached();
			connection.exec(`insert into leases values (1); ${addition}`);
			for (const sql of statements) {
				const committed = direct();
				for (const end of ['rollback', 'commit']) {
					write('begin');
					resultOf(() => write(sql));
					assert.deepEqual(cached(), committed);
					write(end);
				}
			}
			assert.deepEqual(cached(), direct());
		});
		await fc.assert(property, { numRuns: 10 });
	});
}

test('a check runs again only after a write to its tables', (t) => {
	using database = open();
	const runsOf = countRuns(t);
	for (const query of [
		'select * from owned',
		'with some as (select * from toys) select * from some',
	]) {
		for (let commits = 0; commits < 5; commits++) {
			database.write('insert into leases default values');
			database.sqlite.rows(query);
		}
		assert.equal(runsOf(query), 1);
		database.write('delete from parents');
		assert.deepEqual(database.sqlite.rows(query), []);
		assert.equal(runsOf(query), 2);
	}
});

test('a query of the time or of a random number runs each time', () => {
	using database = open();
	database.write('create view clock as select current_timestamp');
	for (const query of [
		'select unixepoch() from toys',
		'select random() from toys',
		'select * from clock',
	])
		assert.notDeepEqual(database.sqlite.rows(query), database.sqlite.rows(query));
});

test('each parameter has its own result, and a change of the rows does not reach later checks', () => {
	using database = open();
	for (const value of [1, '1', null, Infinity, -Infinity, Uint8Array.of(1), Uint8Array.of(2)]) {
		for (let reads = 0; reads < 3; reads++) {
			const [row = {}] = database.sqlite.rows("select ? as value, x'07' as bytes", [value]);
			assert.deepEqual({ ...row }, { value, bytes: Uint8Array.of(7) });
			(row.bytes as Uint8Array).fill(0);
			Object.assign(row, { value: 'changed' });
		}
	}
});

test('a check sees a changeset, and the loss of a commit', () => {
	using leader = open();
	const stop = leader.connection.recordChanges();
	leader.write('delete from toys');
	using follower = open();
	const count = () => follower.sqlite.rows('select * from owned').length;
	follower.connection.exec('pragma synchronous = normal');
	assert.equal(count(), 3);
	follower.connection.applyChanges(stop());
	assert.equal(count(), 0);
	follower.sqlite.losePower({ next: () => 0 });
	assert.equal(count(), 3);
});

test('a check cannot write behind `with`', () => {
	using database = open();
	const query = 'with one as (select 1)\ndelete from toys returning id';
	assert.throws(() => database.sqlite.rows(query), /readonly/);
});

test('queries, results and rows beyond their limits are not kept', (t) => {
	const runsOf = countRuns(t);
	const series =
		'with recursive n (i) as (select 1 union all select i + 1 from n where i < ?) select i from n';
	const isKept = (rows: number, fill: (sqlite: SimulatedSqlite) => void): boolean => {
		using database = open();
		fill(database.sqlite);
		const before = runsOf(series);
		assert.equal(database.sqlite.rows(series, [rows]).length, rows);
		return runsOf(series) === before;
	};
	for (const excess of [0, 1]) {
		const rows = limits.cachedRows + excess;
		const results = limits.cachedResults + excess;
		const kept = [
			isKept(rows, (sqlite) => sqlite.rows(series, [rows])),
			isKept(results, (sqlite) => {
				for (let count = 1; count <= results; count++) sqlite.rows(series, [count]);
			}),
			isKept(1, (sqlite) => {
				for (let count = 1; count < limits.cachedQueries + excess; count++)
					sqlite.rows(`select ${count}`);
				sqlite.rows(series, [1]);
				sqlite.rows('select 0');
			}),
		];
		assert.deepEqual(kept, Array(3).fill(excess === 0));
	}
});
