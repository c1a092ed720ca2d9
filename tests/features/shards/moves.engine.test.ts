import assert from 'node:assert/strict';
import { test } from 'node:test';
import { abortMove, type MoveParts, type MoveStep, moveTenant } from 'flotilla/internal/shards';
import { until } from '../telemetry/testing-telemetry.ts';
import { Accounts, bank, callerOf } from './testing-bank.ts';
import { assertBooks, Shards, withoutPostgres } from './testing-shards.ts';
import { Things, things } from './testing-things.ts';

const skip = withoutPostgres;
const steps: readonly MoveStep[] = ['hold', 'fence', 'pack', 'copy', 'switch', 'clean', 'release'];

/** A mover that loses all its connections when it reaches a step, so that it cannot tidy up. */
function crashingAt(step: MoveStep, parts: MoveParts): MoveParts {
	let hasCrashed = false;
	const check = (): void => assert.ok(!hasCrashed, 'crashed');
	return {
		...parts,
		databaseOf: async (shard) =>
			new Proxy(await parts.databaseOf(shard), {
				get(database, name) {
					check();
					const member = Reflect.get(database, name);
					return typeof member === 'function' ? member.bind(database) : member;
				},
			}),
		onProgress: (progress) => {
			hasCrashed ||= progress.step === step && (step !== 'copy' || progress.copiedRows > 0);
			check();
		},
	};
}

test('a move that crashes at any step is finished or aborted, and nothing is lost or doubled', {
	skip,
}, async () => {
	await using shards = new Shards(2);
	const serve = ['accounts'];
	// No subscriber runs, so all events wait.
	const [fleet] = await shards.startAll(bank(), { serve });
	assert.ok(fleet);
	const [parts] = shards.movers(bank()) as [MoveParts];
	const accounts = fleet.client(Accounts, callerOf('acme'));
	const ids: string[] = [];
	for (const step of steps) {
		for (const ending of ['finish', 'abort']) {
			const id = `${step}-${ending}`;
			ids.push(id);
			const first = await accounts.deposit({ account: 'cash', id }, { idempotencyKey: id });
			await accounts.depositLater({ account: 'later', id, delayMs: 200 });
			await accounts.requestLoan({ id });
			const from = (await shards.shardOf('accounts', 'acme')) as number;
			await assert.rejects(moveTenant(crashingAt(step, parts), 'acme', 3 - from), /crashed/);
			const paused = accounts.deposit({ account: 'paused', id });
			await assert.rejects(moveTenant(parts, 'globex', 1), /has not ended/);
			const hasArrived = ending === 'finish' || steps.indexOf(step) > steps.indexOf('copy');
			if (ending === 'finish') assert.equal(await moveTenant(parts, 'acme', 3 - from), from);
			else assert.equal((await abortMove(parts))?.hasArrived, hasArrived, id);
			assert.equal(await shards.shardOf('accounts', 'acme'), hasArrived ? 3 - from : from, id);
			await paused;
			assert.deepEqual(
				await accounts.deposit({ account: 'cash', id }, { idempotencyKey: id }),
				first,
			);
			const left = await shards.query(
				'accounts',
				hasArrived ? from : 3 - from,
				`select from @.accounts union all select from @.flotilla_once where tenant = 'acme' union all select from @.flotilla_sagas
				union all select from @.flotilla_jobs union all select from @.flotilla_parcels`,
			);
			assert.equal(left.length, 0, id);
		}
	}
	for (const id of ids) await fleet.client(Accounts).approve({ id, tenant: 'acme' });
	await shards.startAll(bank());
	await assertBooks(fleet, 'acme', { cash: ids, paused: ids, later: ids, fees: ids, loans: ids });
});

// A later move in the opposite direction would deadlock with it, across two servers.
test('a mover that another one has overtaken never holds the locks of both shards', {
	skip,
}, async () => {
	await using shards = new Shards(2);
	await shards.startAll(bank(), { serve: ['accounts'] });
	const [parts] = shards.movers(bank()) as [MoveParts];
	await moveTenant(parts, 'acme', 1);
	let overtaking: Promise<unknown> | undefined;
	const locks = { held: 0, most: 0 };
	const late: MoveParts = {
		...parts,
		onProgress: ({ step }) => {
			if (step !== 'copy' || overtaking !== undefined) return;
			overtaking = moveTenant(parts, 'acme', 2);
			locks.most = 0;
		},
		databaseOf: async (shard) => {
			const database = await parts.databaseOf(shard);
			const exclusive: typeof database.exclusive = async (work, options) => {
				await overtaking;
				locks.most = Math.max(locks.most, ++locks.held);
				return database.exclusive(work, options).finally(() => locks.held--);
			};
			return new Proxy(database, {
				get(_, name) {
					const member = name === 'exclusive' ? exclusive : Reflect.get(database, name);
					return typeof member === 'function' ? member.bind(database) : member;
				},
			});
		},
	};
	assert.equal(await moveTenant(late, 'acme', 2), 1);
	assert.equal(locks.most, 1);
});

test('a schedule serves a moving tenant once for each of its times', { skip }, async () => {
	await using shards = new Shards(2);
	const interest = bank({ interestEveryMs: 1_000 });
	const [fleet] = await shards.startAll(interest);
	assert.ok(fleet);
	const accounts = fleet.client(Accounts, callerOf('acme'));
	await accounts.deposit({ account: 'cash', id: '1' });
	const [parts] = shards.movers(interest) as [MoveParts];
	const times = async () =>
		(await accounts.entries())
			.flatMap(({ account, id }) => (account === 'interest' ? Number(id) : []))
			.toSorted();
	await until(async () => (await times()).length > 0);
	for (const step of ['copy', 'clean'] as const) {
		const to = 3 - ((await shards.shardOf('accounts', 'acme')) as number);
		await assert.rejects(moveTenant(crashingAt(step, parts), 'acme', to), /crashed/);
		// A run is due on both shards while the move stands.
		for (const shard of [1, 2])
			await until(
				async () =>
					(
						await shards.query(
							'accounts',
							shard,
							"select from @.flotilla_jobs where id like 'every/%' and failed_attempts > 0",
						)
					).length > 0,
			);
		await moveTenant(parts, 'acme', to);
	}
	const endMs = Date.now();
	await until(async () => ((await times()).at(-1) ?? 0) > endMs);
	const [first = 0] = await times();
	const expected = Array.from(
		{ length: Math.floor((endMs - first) / 1_000) + 1 },
		(_, index) => first + index * 1_000,
	);
	const sofar = async () => (await times()).filter((atMs) => atMs <= endMs);
	await until(async () => (await sofar()).length >= expected.length);
	assert.deepEqual(await sofar(), expected);
});

test('rows arrive exactly, whatever their types, keys and triggers', { skip }, async () => {
	await using shards = new Shards(2);
	const tables = things(
		`create table kinds (
			org text not null, id bigint generated always as identity, "Odd ""name" text, data json, bytes bytea, ratio float8,
			price numeric, at timestamptz, tags text[], twice bigint generated always as (id * 2) stored, parent bigint, favourite bigint,
			primary key (org, id), foreign key (org, parent) references kinds (org, id) on delete restrict);
		create table parts (org text not null, id serial, kind bigint not null, primary key (org, id),
			foreign key (org, kind) references kinds (org, id)) partition by hash (id);
		create table parts_0 partition of parts for values with (modulus 2, remainder 0);
		create table parts_1 partition of parts for values with (modulus 2, remainder 1);
		alter table kinds add foreign key (org, favourite) references parts (org, id);
		create table countries (code text primary key);`,
		{ column: 'org', unsharded: ['countries'] },
	);
	const [fleet] = await shards.startAll(tables);
	const tenant = "a'b\\c";
	await shards.move(tables, tenant, 1);
	const { run } = (fleet as NonNullable<typeof fleet>).client(Things, callerOf(tenant));
	const org = "E'a''b\\\\c'";
	await run({
		statement: `
		insert into kinds (org, "Odd ""name", data, bytes, ratio, price, at, tags)
		select ${org}, E'it''s \\\\ \\n' || repeat('é', n), (case n % 3 when 0 then 'null' when 1 then '{"b": 1,  "b": 2}' end)::json,
			'\\x00ff', 0.1::float8 * n, 1e40 / n, '2020-02-29 01:02:03.456789+05', array['{', null, '"']
		from generate_series(1, 3000) as n`,
	});
	await run({ statement: `insert into parts (org, kind) select org, id from kinds where id < 10` });
	await run({ statement: `update kinds set parent = id % 3000 + 1, favourite = id % 9 + 1` });
	const read = (shard: number) =>
		shards.query(
			'things',
			shard,
			'select k::text as row from @.kinds as k union all select p::text from @.parts as p order by 1',
		);
	const before = await read(1);
	await shards.move(tables, tenant, 2);
	assert.deepEqual(
		[await read(1), await read(2)].map((rows) => [...rows]),
		[[], [...before]],
	);
	await run({ statement: `insert into kinds (org) values (${org})` });
	await run({ statement: `insert into parts (org, kind) values (${org}, 1)` });

	for (const shard of [1, 2]) {
		await shards.query(
			'things',
			shard,
			`create function @.stamp() returns trigger language plpgsql as $$ begin new.ratio = -1; return new; end $$;
			create trigger stamp before insert on @.kinds for each row execute function @.stamp()`,
		);
	}
	const stamped = await read(2);
	await shards.move(tables, tenant, 1);
	assert.deepEqual([...(await read(1))], [...stamped]);
});

test('a move that cannot succeed leaves the tenant where it runs', { skip }, async () => {
	await using shards = new Shards(2);
	const tables = things('create table codes (tenant text not null, code text primary key)', {
		uniquePerShard: ['codes'],
	});
	const [fleet] = await shards.startAll(tables);
	const insert = (tenant: string, code: string) =>
		fleet
			?.client(Things, callerOf(tenant))
			.run({ statement: `insert into codes values ('${tenant}', '${code}')` });
	for (const [index, tenant] of ['acme', 'globex'].entries()) {
		await shards.move(tables, tenant, index + 1);
		await insert(tenant, 'same');
	}
	const rejected = (message: RegExp) => ({ code: 'FLOTILLA_MOVE_REJECTED', message });
	await assert.rejects(shards.move(tables, 'acme', 2), rejected(/stays on shard 1.*codes_pkey/s));
	await assert.rejects(shards.move(tables, 'acme', 3), rejected(/Shard 3 has not joined/));
	await assert.rejects(shards.move(tables, '', 2), rejected(/1 to 255/));
	await shards.query('things', 2, 'alter table @.codes add column newer text');
	await assert.rejects(
		shards.move(tables, 'acme', 2),
		rejected(/differ in their migrations or tables/),
	);
	await insert('acme', 'another');
	assert.equal((await shards.query('things', 1, 'select from @.codes')).length, 2);
});

test('a transaction that began before a move commits before it, or on the new shard', {
	skip,
}, async () => {
	await using shards = new Shards(2);
	const tables = things('create table marks (tenant text not null, mark bigint not null)');
	const [fleet] = await shards.startAll(tables);
	const { run } = (fleet as NonNullable<typeof fleet>).client(Things, callerOf('acme'));
	await shards.move(tables, 'acme', 1);
	// The first has passed the gate when it begins to wait. The second has only its snapshot.
	const statements = [
		"insert into marks values ('acme', 1); select pg_advisory_xact_lock_shared(KEY)",
		"insert into marks select 'acme', 2 from pg_advisory_xact_lock_shared(KEY)",
	];
	for (const [index, statement] of statements.entries()) {
		const key = Math.floor(Math.random() * 2 ** 31);
		const blocker = await shards.databaseOf('blocker', 1);
		const pending = await blocker.exclusive(async (session) => {
			await session.script(`select pg_advisory_xact_lock(${key})`);
			const call = run({ statement: statement.replace('KEY', `${key}`) });
			await until(
				async () =>
					(
						await shards.query(
							'things',
							1,
							`select from pg_locks where objid = ${key} and not granted`,
						)
					).length > 0,
			);
			const move = shards.move(tables, 'acme', 2 - index);
			const isHeldUp = `select from pg_stat_activity where wait_event = 'transactionid' and query like 'delete from flotilla_tenants%'`;
			await (index === 0
				? until(async () => (await shards.query('things', 1, isHeldUp)).length > 0)
				: move);
			return { done: Promise.all([call, move]) };
		});
		await pending.done;
	}
	const rows = await shards.query('things', 1, 'select mark::int from @.marks order by 1');
	assert.deepEqual(
		rows.map(({ mark }) => mark),
		[1, 2],
	);
});
