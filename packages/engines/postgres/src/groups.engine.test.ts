import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import * as fc from 'fast-check';
import { sql } from 'flotilla';
import type { Database, SqlSession, SqlStatement } from 'flotilla/engine';
import { defaultLimits } from 'flotilla/internal';
import connect from 'postgres';
import { postgres } from './postgres-databases.ts';
import { open as openDatabase } from './testing-databases.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

async function open(opened: AsyncDisposableStack, tables = '') {
	const name = `groups_${randomUUID().slice(0, 8)}`;
	const admin = opened.adopt(connect(url, { max: 1, onnotice: () => {} }), (one) => one.end());
	opened.defer(async () => void (await admin.unsafe(`drop schema ${name} cascade`)));
	const database = await postgres({ url, layout: 'schema' }).open(name.replace('_', '-'), {
		directory: '',
	});
	opened.defer(() => database.close());
	await database.exclusive((t) =>
		t.script(`
			create table flotilla_turn ();
			create table notes (id text primary key, turn bigint);
			create table counter (value bigint); insert into counter values (0);
			${tables}`),
	);
	const rows = async (query: SqlStatement) => (await database.snapshot((t) => t.query(query))).rows;
	return { database, rows };
}

/** Runs a statement as `t.run` does. */
function write(t: SqlSession, statement: SqlStatement) {
	return t.query({ ...statement, isWrite: true });
}

function note(t: SqlSession, id: string) {
	return write(t, sql`insert into notes select ${id}, value from counter`);
}

function times<T>(count: number, work: (index: number) => Promise<T>): Promise<T[]> {
	return Promise.all(Array.from({ length: count }, (_, index) => work(index)));
}

/** The steps of a function after it has taken its number. */
const steps = {
	async read(t: SqlSession) {
		return (await t.query(sql`select value from counter`)).rows[0]?.value;
	},
	async count(t: SqlSession, isRead: boolean) {
		const result = await write(t, sql`update counter set value = value`);
		return isRead ? result.changes : undefined;
	},
	violate: (t: SqlSession) => note(t, 'taken').catch(() => Promise.reject(new Error('caught'))),
	throw: () => Promise.reject(new Error('thrown')),
	awaitOutside: () => setTimeout(1),
};

const failureOf = {
	violate: /^caught$/,
	throw: /^thrown$/,
	awaitOutside: /other than its own statements/,
};

const usualSteps = ['read', 'count'] as const;
const rareSteps = ['violate', 'throw', 'awaitOutside', 'changes'] as const;

type Script = ((typeof usualSteps)[number] | (typeof rareSteps)[number])[];

const step = fc.oneof(
	{ weight: 12, arbitrary: fc.constantFrom(...usualSteps) },
	{ weight: 1, arbitrary: fc.constantFrom(...rareSteps) },
);

/** Each pair of rare steps, in one function and in two neighbors. Chance seldom brings them together. */
const rarePairs: Script[][] = rareSteps.flatMap((first) =>
	rareSteps.flatMap((second) => [
		[[], [first, second], []],
		[[], [first], [second], []],
	]),
);

test('functions that share commits behave as if each ran alone, in some order', {
	skip,
}, async () => {
	const scripts = fc.array<Script>(fc.array(step, { maxLength: 3 }), {
		minLength: 20,
		maxLength: 40,
	});
	const property = fc.property(scripts, async (all) => {
		await using opened = new AsyncDisposableStack();
		const { database, rows } = await open(opened, "insert into notes values ('taken', null)");
		const run = (id: string, script: Script) =>
			database.transaction(async (t) => {
				await write(t, sql`update counter set value = value + 1`);
				await note(t, id);
				const seen: unknown[] = [];
				for (const name of script) {
					seen.push(await (name === 'changes' ? steps.count(t, true) : steps[name](t, false)));
				}
				return seen;
			});
		await run('lookup', ['read', 'count']);
		await database.sharingObstacles?.();
		// After these, the groups neither wait for the writes nor use savepoints.
		await times(20, (index) => run(`first ${index}`, ['count']));
		const results = await Promise.allSettled(all.map((script, index) => run(`${index}`, script)));
		const turns = new Map(
			(await rows(sql`select id, turn from notes where turn > 0`)).map((row) => [row.id, row.turn]),
		);
		assert.deepEqual(new Set(turns.values()), new Set(Array.from(turns, (_, index) => index + 1)));
		assert.deepEqual(await rows(sql`select value from counter`), [{ value: turns.size }]);
		for (const [index, result] of results.entries()) {
			const script = all[index] ?? [];
			const failing = script.find((name): name is keyof typeof failureOf => name in failureOf);
			const turn = turns.get(`${index}`);
			assert.equal(turn === undefined, failing !== undefined);
			const expected = script.map((name) => ({ read: turn, changes: 1 })[name as string]);
			if (failing === undefined) assert.deepEqual(result, { status: 'fulfilled', value: expected });
			else assert.match((result as PromiseRejectedResult).reason.message, failureOf[failing]);
		}
	});
	const examples = rarePairs.map((pair): [Script[]] => [pair]);
	await fc.assert(property, { numRuns: examples.length + 8, examples });
});

/** A statement for each way in which a group runs one. */
const followers = {
	'a read': (t: SqlSession) => t.query(sql`select value from counter`),
	'an ignored write': (t: SqlSession) => write(t, sql`update counter set value = 0`).then(() => {}),
	'a predicted write': (t: SqlSession) => steps.count(t, true),
};

for (const [name, follow] of Object.entries(followers)) {
	test(`${name} that was sent behind a failing write gets its error, and no result`, {
		skip,
	}, async () => {
		for (const isNested of [false, true]) {
			await using opened = new AsyncDisposableStack();
			const { database } = await open(opened, "insert into notes values ('taken', null)");
			const neighbor = () => database.transaction<unknown>(follow);
			await times(200, neighbor);
			const failing = database.transaction(async (t) => {
				await t.query({ ...sql`savepoint own`, savepoint: { action: 'create', depth: 0 } });
				const [, second] = await Promise.allSettled([note(t, 'taken'), follow(t)]);
				const seen = second.status === 'rejected' ? second.reason.code : 'a result';
				if (!isNested) throw new Error(seen);
				await t.query({ ...sql`rollback to own`, savepoint: { action: 'rollback', depth: 0 } });
				return seen;
			});
			const [seen] = await Promise.all([failing.catch(({ message }) => message), neighbor()]);
			assert.equal(seen, 'FLOTILLA_DATABASE_CONSTRAINT');
		}
	});
}

test('each member of a group may await a tick', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { database } = await open(opened);
	const run = (id: string) =>
		database.transaction(async (t) => {
			await new Promise((resolve) => process.nextTick(resolve));
			await note(t, id);
		});
	await database.sharingObstacles?.();
	// After this one, the members do not wait for their writes, so all run in one turn.
	await run('first');
	await times(40, (index) => run(`${index}`));
});

test('the failure of a neighbor does not repeat a function that has awaited outside at once', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { database } = await open(opened);
	await times(20, (index) => database.transaction((t) => note(t, `${index}`).then(() => {})));
	let effects = 0;
	await Promise.all([
		database.transaction((t) => note(t, 'new').then(() => {})),
		assert.rejects(
			database.transaction((t) => note(t, '0').then(() => {})),
			{ code: 'FLOTILLA_DATABASE_CONSTRAINT' },
		),
		assert.rejects(
			database.transaction(() => new Promise(() => effects++)),
			{ code: 'FLOTILLA_TX_EXTERNAL_AWAIT' },
		),
	]);
	assert.equal(effects, 1);
});

test('a write that has always changed one row is not believed to change another', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, rows } = await open(opened, 'update counter set value = 400');
	const taken = await times(450, (index) =>
		database.transaction(async (t) => {
			const { changes } = await write(t, sql`update counter set value = value - 1 where value > 0`);
			if (changes === 1) await note(t, `${index}`);
			return changes;
		}),
	);
	assert.equal(taken.filter((changes) => changes === 1).length, 400);
	assert.deepEqual(await rows(sql`select count(*) as notes from notes`), [{ notes: 400 }]);
});

test('a transaction sees every commit that has returned before it began, also beside a slow group', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { database } = await open(opened);
	const sleep = (t: SqlSession, seconds: number) => t.query(sql`select pg_sleep(${seconds})::text`);
	for (const id of ['a', 'b', 'c']) {
		// Another group takes the note from this one, which then has room for the reader.
		const slow = database.transaction((t) => sleep(t, 0.15));
		await database.transaction((t) => note(t, id));
		const started = Promise.withResolvers<void>();
		// Its responses keep a further group from starting, so the reader stays in the queue.
		const busy = database.transaction(async (t) => {
			for (let count = 0; count < 100; count++) {
				await sleep(t, 0.001);
				started.resolve();
			}
		});
		await started.promise;
		const { rows } = await database.transaction((t) =>
			t.query(sql`select id from notes where id = ${id}`),
		);
		assert.deepEqual(rows, [{ id }]);
		await Promise.all([slow, busy]);
	}
});

test('a slow function delays its neighbors only briefly, and completes itself', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, rows } = await open(
		opened,
		'create table gate (is_open boolean); insert into gate values (false)',
	);
	const locked = Promise.withResolvers<void>();
	const gatekeeper = opened.adopt(connect(url, { max: 1 }), (one) => one.end());
	const [{ schema } = {}] = await rows(sql`select current_schema()::text as schema`);
	const opening = Promise.withResolvers<void>();
	const closed = gatekeeper.begin(async (t) => {
		await t.unsafe(`update ${schema}.gate set is_open = false`);
		locked.resolve();
		await opening.promise;
	});
	await locked.promise;
	const before = times(5, (index) => database.transaction((t) => note(t, `before ${index}`)));
	const slow = database.transaction((t) => write(t, sql`update gate set is_open = true`));
	await Promise.all([
		before,
		times(5, (index) => database.transaction((t) => note(t, `after ${index}`))),
	]);
	opening.resolve();
	await Promise.all([closed, slow]);
	assert.deepEqual(
		await rows(sql`select is_open, (select count(*) from notes) as notes from gate`),
		[{ is_open: true, notes: 10 }],
	);
});

test('a setting of one function does not reach its neighbors', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { database } = await open(opened);
	const tenants = await times(10, (index) =>
		database.transaction(async (t) => {
			if (index === 3) await t.query(sql`select set_config('app.tenant', 'ann', true)`);
			const { rows } = await t.query(
				sql`select coalesce(current_setting('app.tenant', true), '') as tenant`,
			);
			return rows[0]?.tenant;
		}),
	);
	assert.deepEqual(tenants, ['', '', '', 'ann', '', '', '', '', '', '']);
});

const actForAnn = "set_config('app.tenant', 'ann', true)";

/** Every other transaction runs the statement, which sets the tenant. */
async function checkTenants(database: Database, statement: SqlStatement): Promise<void> {
	await database.transaction((t) => t.query(statement));
	await database.sharingObstacles?.();
	const actsFor = (index: number): string => (index % 2 === 0 ? 'ann' : '');
	const tenants = await times(40, (index) =>
		database.transaction(async (t) => {
			if (actsFor(index) !== '') await t.query(statement);
			const { rows } = await t.query(
				sql`select coalesce(current_setting('app.tenant', true), '') as tenant`,
			);
			return rows[0]?.tenant;
		}),
	);
	assert.deepEqual(tenants, Array.from(tenants.keys(), actsFor));
}

test('a setting from a schema that the role cannot use reaches no neighbor', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const role = `groups_${randomUUID().slice(0, 8)}`;
	const admin = opened.adopt(connect(url, { max: 1 }), (one) => one.end());
	await admin.unsafe(`create role ${role} login createdb password 'secret'`);
	opened.defer(async () => void (await admin.unsafe(`drop role ${role}`)));
	const { href } = Object.assign(new URL(url), { username: role, password: 'secret' });
	const { database } = opened.adopt(await openDatabase(href, { layout: 'database' }), (one) =>
		one.close(),
	);
	await database.exclusive((t) =>
		t.script(`
			create schema private;
			create function private.act_for_ann() returns text return ${actForAnn};
			create function sign_in() returns text return private.act_for_ann();
			revoke usage on schema private from ${role}`),
	);
	await checkTenants(database, sql`select sign_in()`);
});

for (const [form, [tables, statement]] of Object.entries({
	'`xmin`': ['', sql`update counter set value = value + 1 returning xmin::text as id`],
	'`xmin` in a view': [
		'create view versioned as select value, xmin::text as id from counter',
		sql`update versioned set value = value + 1 returning id`,
	],
	'the default of a column': [
		'create table audit (id text default txid_current())',
		sql`insert into audit default values returning id`,
	],
} as const)) {
	test(`concurrent writers get different transaction ids from ${form}`, { skip }, async () => {
		await using opened = new AsyncDisposableStack();
		const { database } = await open(opened, tables);
		await database.transaction((t) => t.query(statement));
		await database.sharingObstacles?.();
		const ids = await times(40, () =>
			database.transaction(async (t) => (await t.query(statement)).rows[0]?.id),
		);
		assert.equal(new Set(ids).size, ids.length);
	});
}

test('a neighbor cannot repair a deferred constraint', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { database } = await open(
		opened,
		'create table links (note text references notes deferrable initially deferred)',
	);
	await database.sharingObstacles?.();
	const link = database.transaction(async (t) => {
		await write(t, sql`insert into links values ('late')`);
	});
	const repair = database.transaction(async (t) => {
		await t.query(sql`insert into notes select note from links`);
	});
	await assert.rejects(link, { code: 'FLOTILLA_DATABASE_CONSTRAINT' });
	await repair;
});

/** Returns a query that waits until the lock is released. */
async function holdLock(opened: AsyncDisposableStack) {
	const key = Math.floor(Math.random() * 2 ** 20);
	const holder = opened.adopt(connect(url, { max: 1 }), (one) => one.end());
	await holder`select pg_advisory_lock(${key})`;
	return {
		waiting: sql`select pg_advisory_lock_shared(${key})::text`,
		/** Resolves when so many connections wait for it. */
		async blocks(connections: number): Promise<void> {
			const waiters = () =>
				holder`select from pg_locks where locktype = 'advisory' and objid = ${key} and not granted`;
			while ((await waiters()).length < connections);
		},
		release: () => holder`select pg_advisory_unlock(${key})`,
	};
}

test('a slow snapshot delays none that shares its connection, wherever it stands', {
	skip,
}, async () => {
	for (const place of [0, 2, 4]) {
		await using opened = new AsyncDisposableStack();
		const { rows } = await open(opened);
		const lock = await holdLock(opened);
		const reads = Array.from({ length: 5 }, (_, index) =>
			rows(index === place ? lock.waiting : sql`select 1`),
		);
		const startMs = performance.now();
		await Promise.all(reads.toSpliced(place, 1));
		assert.ok(performance.now() - startMs < 4_000, 'they have waited for its lock timeout');
		await lock.release();
		await reads[place];
	}
});

test('the first run of a snapshot does not continue after its second one', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, rows } = await open(opened);
	const lock = await holdLock(opened);
	const bothEnded = Promise.withResolvers<void>();
	let ended = 0;
	let continued = 0;
	const slow = rows(lock.waiting);
	await database.snapshot(async (t) => {
		try {
			await t.query(sql`select 1`);
			continued++;
		} finally {
			if (++ended === 2) bothEnded.resolve();
		}
	});
	await lock.release();
	await Promise.all([slow, bothEnded.promise]);
	assert.equal(continued, 1);
});

test('a hot row does not make transactions wait for a slow one that began before', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const conflict = `create function conflict() returns int language plpgsql
		as 'begin raise serialization_failure; end'`;
	const { database } = await open(opened, conflict);
	const lock = await holdLock(opened);
	const slow = database.transaction((t) => t.query(lock.waiting));
	await lock.blocks(1);
	let runs = 0;
	await database.transaction(async (t) => {
		if (++runs <= 2) await t.query(sql`select conflict()`);
	});
	await lock.release();
	await slow;
});

test('slow queries cannot occupy the reserved connection', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, rows } = await open(opened);
	const lock = await holdLock(opened);
	const slow = times(30, () => rows(lock.waiting));
	await lock.blocks(defaultLimits.databaseConnections - 1);
	await database.reserved?.transaction((t) => note(t, 'lease'));
	const read = await database.reserved?.snapshot((t) => t.query(sql`select id from notes`));
	assert.deepEqual(read?.rows, [{ id: 'lease' }]);
	await lock.release();
	await slow;
});

type Opened = Awaited<ReturnType<typeof open>>;

/** Locks the row of `counter` from another connection, and returns a function that releases it. */
async function lockCounter(opened: AsyncDisposableStack, { rows }: Opened) {
	const [{ schema } = {}] = await rows(sql`select current_schema()::text as schema`);
	const holder = opened.adopt(connect(url, { max: 1 }), (one) => one.end());
	await holder`begin`;
	await holder.unsafe(`update ${schema}.counter set value = 0`);
	return () => holder`rollback`;
}

/** A transaction without neighbors has the short timeout only if it takes its turn. */
function hasTurn({ database }: Opened): Promise<boolean> {
	return database.transaction(async (t) => {
		const { rows } = await t.query(sql`select current_setting('statement_timeout') as timeout`);
		return rows[0]?.timeout === '250ms';
	});
}

/**
 * The first caller of `meet(true)` waits for the second. A rollback does not undo a sequence, so later ones pass.
 * It polls, because waiting for a lock would begin turns without a deadlock.
 */
const meeting = `
	create sequence arrivals;
	create function meet(waits boolean) returns void language plpgsql as $$ begin
		if not waits or nextval('arrivals') > 1 then return; end if;
		while (select last_value from arrivals) = 1 loop perform pg_sleep(0.001); end loop;
	end $$;`;

test('groups that have deadlocked take turns', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const one = await open(opened, `insert into notes values ('a', 0), ('b', 0); ${meeting}`);
	const count = (id: string, { waits = false, onSent = () => {} } = {}) =>
		one.database.transaction(async (t) => {
			await write(t, sql`select meet(${waits})::text`);
			await write(t, sql`update notes set turn = turn + 1 where id = ${id}`);
			onSent();
		});
	await count('none');
	await one.database.sharingObstacles?.();
	// Opens connections. After the first run of a write, a group no longer waits for it.
	const lock = await holdLock(opened);
	const reads = times(3, () => one.rows(lock.waiting));
	await lock.blocks(3);
	await Promise.all([lock.release(), reads, times(2, () => count('none'))]);
	assert.equal(await hasTurn(one), false);
	// No transaction locks two rows, but each group does.
	const sent = Promise.withResolvers<void>();
	const first = [count('a'), count('b', { waits: true, onSent: sent.resolve })];
	await sent.promise;
	await Promise.all([...first, count('b'), count('a', { waits: true })]);
	assert.equal(await hasTurn(one), true);
	assert.deepEqual(await one.rows(sql`select turn from notes`), [{ turn: 2 }, { turn: 2 }]);
});

test('a transaction that has waited for its turn has a later `now()` than the commits that it sees', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const one = await open(
		opened,
		`create table moments (at timestamptz);
		create function conflict() returns int language plpgsql as 'begin raise serialization_failure; end';
		create function await_waiter() returns void language plpgsql as $$ begin
			while not exists (select from pg_locks where relation = 'flotilla_turn'::regclass and not granted) loop
				perform pg_sleep(0.001);
			end loop;
		end $$`,
	);
	const [{ schema } = {}] = await one.rows(sql`select current_schema()::text as schema`);
	const other = opened.adopt(connect(url, { max: 1 }), (client) => client.end());
	const commitInTurn = `begin; set local search_path = ${schema}; lock table flotilla_turn in exclusive mode;
		select await_waiter(); insert into moments values (clock_timestamp()); commit`;
	let runs = 0;
	let committed: Promise<unknown> | undefined;
	const { rows } = await one.database.transaction(async (t) => {
		const result = await t.query(sql`select bool_and(at < now()) as is_latest from moments`);
		// The fourth run has the turn, and the fifth follows it at once, with the full timeout.
		if (++runs === 4) {
			committed = other.unsafe(commitInTurn).execute();
			await t.query(sql`select await_waiter()`);
		}
		if (runs <= 4) await t.query(sql`select conflict()`);
		return result;
	});
	await committed;
	assert.deepEqual(rows, [{ is_latest: true }]);
});

test('groups do not keep taking turns because of a lock that no group holds', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const one = await open(opened);
	const release = await lockCounter(opened, one);
	const isAlone = Promise.withResolvers<void>();
	const slow = one.database.transaction(async (t) => {
		const { rows } = await t.query(sql`select current_setting('statement_timeout') as timeout`);
		if (rows[0]?.timeout !== '250ms') isAlone.resolve();
		await t.query(sql`update counter set value = 1`);
	});
	await Promise.all([one.database.transaction((t) => note(t, 'neighbor')), isAlone.promise]);
	assert.equal(await hasTurn(one), false);
	await release();
	await slow;
});
