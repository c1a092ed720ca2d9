import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { backUp, move, restore } from '@flotilla/server/backup';
import { migrateApp } from 'flotilla/internal/run';
import { moveTenant } from 'flotilla/internal/shards';
import { type Fleet, run } from 'flotilla/run';
import { Accounts, bank, callerOf } from './testing-bank.ts';
import { assertBooks, Shards, withoutPostgres } from './testing-shards.ts';

const skip = withoutPostgres;
const app = bank();

function locationOf(shards: Shards, count = shards.places.urls.length) {
	const further = Array.from({ length: count - 1 }, (_, index) => index + 2);
	return {
		dataDir: join(shards.directory, 'tool'),
		databases: shards.engineOf(1),
		shards: Object.fromEntries(further.map((one) => [one, { databases: shards.engineOf(one) }])),
	};
}

async function guardsOf(shards: Shards, shard: number): Promise<number> {
	const statement = `select from pg_trigger where tgname = 'flotilla_guard' and tgenabled = 'O'
		and tgrelid in ('@.accounts'::regclass, '@.entries'::regclass)`;
	return (await shards.query('accounts', shard, statement)).length;
}

test('a snapshot has all shards, also in the middle of a move', { skip }, async (t) => {
	await using source = new Shards(2);
	const [fleet] = (await source.startAll(app)) as [Fleet];
	for (const [tenant, shard] of Object.entries({ one: 1, two: 2, moving: 1 })) {
		await source.move(app, tenant, shard);
		const client = fleet.client(Accounts, callerOf(tenant));
		await client.deposit({ account: 'a', id: '1' });
		await client.depositLater({ account: 'later', id: '2', delayMs: 3_600_000 });
		await assertBooks(fleet, tenant, { a: ['1'] });
	}
	// The mover loses its connections once the tenant is paused and its job has left the queue.
	const [parts] = source.movers(app);
	assert.ok(parts);
	let [isPacked, isDead] = [false, false];
	const dying = {
		...parts,
		databaseOf: (shard: number) =>
			isDead ? Promise.reject(new Error('crash')) : parts.databaseOf(shard),
		onProgress: ({ step }: { step: string }) => {
			isDead = isPacked;
			isPacked ||= step === 'pack';
			if (isDead) throw new Error('crash');
		},
	};
	await assert.rejects(moveTenant(dying, 'moving', 2), /crash/);
	const file = join(source.directory, 'snapshot');

	await t.test('a tool that would leave out a shard is rejected', async () => {
		await assert.rejects(
			backUp(app, file, locationOf(source, 1)),
			/shard 2, which is not configured/,
		);
		await assert.rejects(move(app, { ...locationOf(source), to: 'embedded' }), /several shards/);
		const twice = { ...locationOf(source), shards: { 2: { databases: source.engineOf(1) } } };
		await assert.rejects(backUp(app, file, twice), /is not the one in the map/);
		await assert.rejects(migrateApp(app, twice), /have the same database/);
	});

	const { warnings } = await backUp(app, file, locationOf(source));
	assert.match(warnings.join(), /unfinished move of 'moving' to shard 2 of 'accounts'/);
	await using target = new Shards(2);
	await assert.rejects(restore(app, file, locationOf(target, 1)), /needs a server for each shard/);
	await restore(app, file, locationOf(target));
	assert.deepEqual([await guardsOf(target, 1), await guardsOf(target, 2)], [2, 2]);
	await assert.rejects(
		target.query('accounts', 2, "insert into @.accounts values ('one', 'b', 0)"),
		/does not serve the tenant/,
	);
	const [restored] = (await target.startAll(app)) as [Fleet];
	await target.move(app, 'moving', 2);
	for (const tenant of ['one', 'two', 'moving']) {
		await restored.client(Accounts, callerOf(tenant)).deposit({ account: 'a', id: '3' });
		await assertBooks(restored, tenant, { a: ['1', '3'] });
	}
	const jobs = await target.query(
		'accounts',
		2,
		"select from @.flotilla_jobs where state = 'delayed'",
	);
	assert.equal(jobs.length, 2);
});

test('a snapshot of SQLite becomes shard 1, which a new shard can join', { skip }, async () => {
	await using target = new Shards(2);
	const [dataDir, file] = [join(target.directory, 'sqlite'), join(target.directory, 'snapshot')];
	{
		await using fleet = await run(app, { dataDir, operations: false, logLevel: 'error' });
		await fleet.client(Accounts, callerOf('old')).deposit({ account: 'a', id: '1' });
	}
	await backUp(app, file, { dataDir });
	await restore(app, file, locationOf(target));
	assert.equal(await guardsOf(target, 1), 2);
	await migrateApp(app, locationOf(target));
	assert.equal(await guardsOf(target, 2), 2);
	await assert.rejects(
		restore(app, file, { ...locationOf(target), overwrite: true }),
		/lacks shard 2, but that has data/,
	);
	const [fleet] = (await target.startAll(app)) as [Fleet];
	await assertBooks(fleet, 'old', { a: ['1'] });
	await target.move(app, 'old', 2);
	await fleet.client(Accounts, callerOf('old')).deposit({ account: 'a', id: '2' });
	await assertBooks(fleet, 'old', { a: ['1', '2'] });
});
