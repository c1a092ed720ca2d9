// Transactions that need their own commits, and follow each other on one connection.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { sql } from 'flotilla';
import type { SqlSession, SqlStatement } from 'flotilla/engine';
import { nodeHost, ServerDatabase } from 'flotilla/engine';
import { endOfTurn } from 'flotilla/internal';
import connect from 'postgres';
import { PostgresConnection } from './connection.ts';
import { StatementTexts } from './statement-texts.ts';
import { openPostgresProxy } from './testing-proxy.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const tables = `
	create table flotilla_turn ();
	create table notes (id text primary key, turn bigint, at timestamptz default now(), xid bigint default txid_current());
	create table links (note text references notes deferrable initially deferred);
	create table counter (value bigint, at timestamptz); insert into counter values (0);
	create function touch() returns trigger language plpgsql as 'begin new.at = now(); return new; end';
	create trigger touch before update on counter for each row execute function touch();
	create function conflict() returns int language plpgsql as 'begin raise serialization_failure; end';
	insert into notes (id) values ('taken');`;

/** Unless `isTimed`, its clock stands still and it has one connection for writes, so the load of the machine changes no count. */
async function open(opened: AsyncDisposableStack, { isTimed = false, groupCommit = true } = {}) {
	const name = `series_${randomUUID().slice(0, 8)}`;
	const admin = opened.adopt(connect(url, { max: 1, onnotice: () => {} }), (one) => one.end());
	await admin.unsafe(`create schema ${name}; set search_path = ${name}; ${tables}`);
	opened.defer(async () => void (await admin.unsafe(`rollback; drop schema ${name} cascade`)));
	const proxy = opened.use(await openPostgresProxy(url));
	const { clock, random } = nodeHost();
	const texts = new StatementTexts();
	const connection = { url: proxy.url, name, physicalName: name, schema: name, texts };
	const database = await ServerDatabase.open({
		name,
		dialect: 'postgres',
		declaration: { groupCommit },
		connect: () => PostgresConnection.open({ ...connection, statementTimeoutMs: 30_000 }),
		connectionsMax: isTimed ? 10 : 2,
		isAlone: true,
		clock: {
			monotonicMs: () => (isTimed ? clock.monotonicMs() : 0),
			setTimer: (delayMs, callback) => clock.setTimer(delayMs, callback),
			defer: (callback) => clock.defer(callback),
		},
		random,
		endOfTurn,
		rerunShare: 0,
	});
	opened.defer(() => database.close());
	/** Runs a function until the catalogue has judged its statements, and the server has prepared them. */
	const rehearse = async (work: (t: SqlSession, id: string) => Promise<unknown>) => {
		for (let count = 0; count < 3; count++) {
			await database.transaction((t) => work(t, randomUUID()));
			await database.sharingObstacles();
		}
	};
	return { database, proxy, admin, rehearse };
}

async function write(t: SqlSession, statement: SqlStatement): Promise<void> {
	await t.query({ ...statement, isWrite: true });
}

const note = (t: SqlSession, id: string) =>
	write(t, sql`insert into notes (id, turn) select ${id}, value from counter`);
const read = async (t: SqlSession) =>
	(await t.query(sql`select value from counter`)).rows[0]?.value;
const count = (t: SqlSession) => write(t, sql`update counter set value = value + 1`);

function times<T>(length: number, work: (index: number) => Promise<T>): Promise<T[]> {
	return Promise.all(Array.from({ length }, (_, index) => work(index)));
}

for (const [kind, reads] of [
	['that only write share one round trip', 0],
	['with a read take one round trip each', 1],
] as const) {
	test(`transactions ${kind}, run once, and have their own times and ids`, { skip }, async () => {
		for (const groupCommit of [true, false]) {
			await using opened = new AsyncDisposableStack();
			const { database, proxy, admin, rehearse } = await open(opened, { groupCommit });
			let runs = 0;
			const work = async (t: SqlSession, id: string) => {
				runs++;
				if (reads > 0) await read(t);
				await count(t);
				await note(t, id);
			};
			await rehearse(work);
			// Without group commit, nothing waits for the catalogue. Until it has responded, functions run twice.
			do {
				runs = 0;
				await times(2, () => database.transaction((t) => work(t, randomUUID())));
			} while (runs > 2);
			const [before, runsBefore] = [proxy.traffic(), runs];
			await times(40, (index) => database.transaction((t) => work(t, `${index}`)));
			assert.equal(proxy.traffic().roundTrips - before.roundTrips, 1 + 40 * reads);
			assert.deepEqual([runs - runsBefore, proxy.traffic().rollbacks], [40, before.rollbacks]);
			const [found] = await admin`
				select count(distinct xid)::int as ids, count(distinct at)::int as times,
					array_agg(turn order by at) = array_agg(turn order by turn) as is_in_order
				from notes where id ~ '^\\d+$'`;
			assert.deepEqual({ ...found }, { ids: 40, times: 40, is_in_order: true });
		}
	});
}

test('a transaction that has lost a conflict does not wait through the backlog again', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, admin, rehearse } = await open(opened);
	const work = async (t: SqlSession) => {
		const seen = await read(t);
		await count(t);
		return Number(seen);
	};
	await rehearse(work);
	await admin.unsafe('begin; update counter set value = 0');
	const committed = Promise.withResolvers<unknown>();
	let runs = 0;
	const loser = database.transaction(async (t) => {
		const seen = await read(t);
		// Its snapshot lacks this commit, so its write conflicts.
		if (++runs === 1) committed.resolve(admin.unsafe('commit').execute());
		await count(t);
		return Number(seen);
	});
	await Promise.all([committed.promise, times(300, () => database.transaction(work))]);
	assert.equal(runs, 2);
	assert.ok((await loser) < 150, `${await loser} later transactions came first`);
});

/** The steps of a function after it has taken its number, and the error that its caller then gets. */
const steps = {
	read: { run: read, error: undefined },
	conflictOnce: {
		run: async (t: SqlSession, runs: number) =>
			void (runs === 1 && (await write(t, sql`select conflict()`))),
		error: undefined,
	},
	declare: {
		run: (t: SqlSession) => write(t, sql`set local application_name = 'own'`),
		error: undefined,
	},
	violate: { run: (t: SqlSession) => note(t, 'taken'), error: /notes_pkey/ },
	violateAtCommit: {
		run: (t: SqlSession) => write(t, sql`insert into links values ('missing')`),
		error: /links_note_fkey/,
	},
	throw: { run: () => Promise.reject(new Error('thrown')), error: /^thrown$/ },
};

const script = fc.array(fc.constantFrom(...(Object.keys(steps) as (keyof typeof steps)[])), {
	maxLength: 2,
});

test('the failure of a transaction reaches none that is sent before or behind it', {
	skip,
}, async () => {
	const scripts = fc.array(fc.oneof(fc.constant([]), script), { minLength: 10, maxLength: 30 });
	const property = fc.asyncProperty(scripts, async (all) => {
		await using opened = new AsyncDisposableStack();
		const { database, admin, rehearse } = await open(opened);
		await rehearse(async (t, id) => {
			await count(t);
			await note(t, id);
			await read(t);
			await write(t, sql`insert into links values (${id})`);
		});
		const results = await Promise.allSettled(
			all.map((names, index) => {
				let runs = 0;
				return database.transaction(async (t) => {
					runs++;
					await count(t);
					await note(t, `${index}`);
					const seen: unknown[] = [];
					for (const name of names) seen.push(await steps[name].run(t, runs));
					return seen;
				});
			}),
		);
		const rows = await admin`select id, turn::int from notes where turn > 0 order by at`;
		assert.deepEqual(
			rows.map(({ turn }) => turn),
			Array.from(rows, (_, index) => index + 1),
		);
		for (const [index, result] of results.entries()) {
			const names = all[index] ?? [];
			const turn = rows.find(({ id }) => id === `${index}`)?.turn;
			const failing = names.filter((name) => steps[name].error !== undefined);
			const first = failing.find((name) => name !== 'violateAtCommit') ?? failing[0];
			assert.equal(turn === undefined, first !== undefined);
			if (first === undefined) {
				const value = names.map((name) => (name === 'read' ? turn : undefined));
				assert.deepEqual(result, { status: 'fulfilled', value });
			} else {
				const { message } = (result as PromiseRejectedResult).reason;
				assert.match(message, steps[first].error as RegExp);
			}
		}
	});
	await fc.assert(property, { numRuns: process.env.FLOTILLA_FULL ? 300 : 12 });
});

test('after a lost connection, only the transactions whose COMMIT was sent are in doubt', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, proxy, admin, rehearse } = await open(opened);
	const work = async (t: SqlSession, id: string) => {
		await note(t, id);
		if (!id.startsWith('blind')) await read(t);
	};
	await rehearse(work);
	proxy.breakAt('blind 0', 'deliver and cut');
	const ids = ['blind 0', 'blind 1', 'reading 0', 'reading 1'];
	const results = await Promise.allSettled(
		ids.map((id) => database.transaction((t) => work(t, id))),
	);
	assert.deepEqual(
		results.map((result) => (result.status === 'rejected' ? result.reason.code : 'committed')),
		['FLOTILLA_COMMIT_UNKNOWN', 'FLOTILLA_COMMIT_UNKNOWN', 'committed', 'committed'],
	);
	assert.equal((await admin`select from notes where id = any (${ids})`).length, 4);
});

test('a transaction that waits for a lock holds up neither those before nor those behind it', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, admin, rehearse } = await open(opened, { isTimed: true });
	for (let round = 0; round < 3; round++)
		await rehearse((t, id) => note(t, id).then(() => count(t)));
	await admin.unsafe('begin; update counter set value = 0');
	const notes = (name: string) =>
		times(5, (index) => database.transaction((t) => note(t, `${name} ${index}`)));
	const [before, blocked, behind] = [notes('before'), database.transaction(count), notes('behind')];
	await Promise.all([before, behind]);
	await admin.unsafe('rollback');
	await blocked;
});

for (const [kind, statement] of Object.entries({
	'a deferred constraint': sql`insert into links values ('taken')`,
	'a constraint that another process has just deferred': sql`insert into late_links values ('taken')`,
})) {
	test(`a COMMIT that waits for a lock because of ${kind} succeeds, and holds up no other`, {
		skip,
	}, async () => {
		await using opened = new AsyncDisposableStack();
		// A known constraint needs a second connection.
		const { database, admin, rehearse } = await open(opened, {
			isTimed: kind === 'a deferred constraint',
		});
		await admin.unsafe(
			'create table late_links (note text constraint link references notes, at timestamptz default now())',
		);
		const link = (t: SqlSession) => write(t, statement);
		const other = (t: SqlSession) => write(t, sql`insert into notes (id) values (${randomUUID()})`);
		await rehearse((t) => other(t).then(() => link(t)));
		await admin.unsafe(
			'alter table late_links alter constraint link deferrable initially deferred',
		);
		await admin.unsafe("begin; select from notes where id = 'taken' for update");
		const all = [other, link, other].map((work) => database.transaction(work));
		await Promise.all([all[0], all[2]]);
		await admin.unsafe('rollback');
		await all[1];
	});
}

test('slow transactions get a connection each', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, rehearse } = await open(opened, { isTimed: true });
	const slow = sql`select pg_backend_pid() as pid, pg_sleep(0.005)::text, now()::text`;
	await rehearse((t) => t.query(slow));
	const events: string[] = [];
	const all = () =>
		times(6, () =>
			database.transaction(async (t) => {
				events.push('began');
				await t.query(slow);
				events.push('read');
			}),
		);
	// Opens the connections.
	const opening = sql`select pg_advisory_lock_shared(1)::text, pg_sleep(0.3)::text`;
	await times(8, () => database.transaction((t) => t.query(opening)));
	await all();
	assert.deepEqual(events.slice(0, 6), Array(6).fill('began'));
});

test('a harmless trigger costs one check, which finds that another process has replaced it', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, proxy, admin, rehearse } = await open(opened);
	const tenant = sql`select coalesce(current_setting('app.tenant', true), '') as tenant`;
	const work = async (t: SqlSession) => {
		const { rows } = await t.query(tenant);
		await count(t);
		return rows[0]?.tenant;
	};
	await rehearse(work);
	const before = proxy.traffic().statements;
	await database.transaction(work);
	assert.equal(proxy.traffic().statements - before, 3);
	await admin.unsafe(`create or replace function touch() returns trigger language plpgsql
		as $$ begin perform set_config('app.tenant', 'ann', false); return new; end $$`);
	assert.deepEqual(await times(5, () => database.transaction(work)), Array(5).fill(''));
	assert.equal(await database.snapshot(read), 9);
});

test('a session whose reset fails serves nobody else', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, admin } = await open(opened);
	await admin.unsafe(`create function leave(breaks boolean) returns void language plpgsql as $$ begin
		perform set_config('app.tenant', 'ann', false);
		if breaks then deallocate "reset all"; end if;
	end $$`);
	const ask = async (statement: SqlStatement) =>
		(await database.snapshot((t) => t.query(statement))).rows;
	const tenant = sql`select coalesce(current_setting('app.tenant', true), '') as tenant`;
	for (const breaks of [false, true]) {
		const [, rows] = await Promise.all([ask(sql`select leave(${breaks})::text`), ask(tenant)]);
		assert.deepEqual(rows, [{ tenant: '' }]);
	}
});
