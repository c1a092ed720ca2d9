import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../telemetry/testing-telemetry.ts';
import { Accounts, bank, callerOf } from './testing-bank.ts';
import { assertBooks, Shards, withoutPostgres } from './testing-shards.ts';

const skip = withoutPostgres;
const tenants = [
	'acme',
	'globex',
	'initech',
	'umbrella',
	'hooli',
	"o'neil@50%",
	'wayne',
	'stark',
	'wonka',
];

function hasCause(code: string, text: RegExp) {
	return (error: Error): boolean => {
		assert.equal((error as { code?: string }).code, code);
		assert.match(error.message, text);
		return true;
	};
}

test('calls, events, jobs and signals reach the shard of their tenant', { skip }, async (t) => {
	await using shards = new Shards(3);
	const fleets = await shards.startAll(bank());
	const caller = await shards.start(bank(), { serve: [] });
	const homes = new Map<string, number | undefined>();

	await t.test('new tenants spread, and each has its rows on one shard', async () => {
		for (const [index, tenant] of tenants.entries()) {
			for (const [id, fleet] of [...fleets, caller].entries())
				await fleet.client(Accounts, callerOf(tenant)).deposit({ account: 'cash', id: `${id}` });
			const accounts = (fleets[index % 3] ?? caller).client(Accounts, callerOf(tenant));
			await accounts.depositLater({ account: 'later', id: 'job', delayMs: 1 });
			await accounts.requestLoan({ id: 'loan' });
			homes.set(tenant, await shards.shardOf('accounts', tenant));
		}
		assert.deepEqual(new Set(homes.values()), new Set([1, 2, 3]));
		for (const shard of [1, 2, 3]) {
			const rows = await shards.query('accounts', shard, 'select distinct tenant from @.entries');
			const expected = tenants.filter((tenant) => homes.get(tenant) === shard);
			assert.deepEqual(rows.map(({ tenant }) => tenant).toSorted(), expected.toSorted());
		}
	});

	await t.test('a webhook signals a saga on any shard, once for each key', async () => {
		const webhook = caller.client(Accounts);
		for (const tenant of tenants) {
			for (const _ of [1, 2])
				assert.equal(
					await webhook.approve(
						{ id: 'loan', tenant },
						{ idempotencyKey: tenant.replace(/\W/g, '') },
					),
					'queued',
				);
			await until(async () => (await webhook.loanState({ id: 'loan', tenant })) === 'completed');
			await assertBooks(caller, tenant, {
				cash: ['0', '1', '2', '3'],
				later: ['job'],
				fees: ['loan'],
				loans: ['loan'],
			});
		}
	});

	await t.test("a webhook's error comes from the shard of the tenant that it names", async () => {
		const { approveKnown } = caller.client(Accounts).try;
		for (const tenant of tenants) {
			const outcomes = [
				await approveKnown({ id: 'loan', tenant }),
				await approveKnown({ id: 'none', tenant }),
			];
			assert.deepEqual(
				outcomes.map(({ ok }) => ok),
				[true, false],
			);
		}
	});

	await t.test('the guards let transactions share their commits', async () => {
		for (const service of ['accounts', 'statements'])
			assert.deepEqual(await (await shards.databaseOf(service, 2)).sharingObstacles?.(), []);
	});

	await t.test('no statement writes the rows of a tenant on another shard', async () => {
		const [own, other] = [2, 3].map((shard) => tenants.find((one) => homes.get(one) === shard)) as [
			string,
			string,
		];
		const accounts = caller.client(Accounts, callerOf(own));
		await assert.rejects(accounts.depositFor({ id: 'x', tenant: other }), {
			code: 'FLOTILLA_HANDLER_FAILED',
		});
		await assert.rejects(
			shards.query('accounts', 2, "insert into @.accounts values ('nobody', 'x', 0)"),
			hasCause('23514', /does not serve the tenant/),
		);
		assert.equal(
			(await shards.query('accounts', 2, "select from @.accounts where id = 'x'")).length,
			0,
		);
	});

	await t.test(
		'without the home shard, the tenants of the others go on, also for a new caller',
		async () => {
			await fleets[0]?.close();
			const fresh = await shards.start(bank(), { serve: [] });
			for (const tenant of tenants.filter((one) => homes.get(one) !== 1))
				await fresh.client(Accounts, callerOf(tenant)).deposit({ account: 'cash', id: 'alone' });
		},
	);
});

test('an existing service becomes shard one, and keeps all its tenants', { skip }, async () => {
	await using shards = new Shards(2);
	const before = await shards.start(bank({ isSharded: false }));
	for (const [index, tenant] of tenants.entries()) {
		const accounts = before.client(Accounts, callerOf(tenant));
		// A third each has only rows, only a waiting job, or only an early signal.
		if (index % 3 === 0)
			await accounts.deposit({ account: 'cash', id: 'old' }, { idempotencyKey: 'old' });
		else if (index % 3 === 1)
			await accounts.depositLater({ account: 'later', id: 'job', delayMs: 3_600_000 });
		else await before.client(Accounts).approve({ id: 'loan', tenant });
	}
	await assertBooks(before, 'acme', { cash: ['old'] });
	// As an earlier release has written them.
	await shards.query('accounts', 1, 'update @.flotilla_once set tenant = null');

	const home = await shards.start(bank());
	const second = await shards.start(bank(), { shard: 2, serve: ['accounts', 'statements'] });
	const waiting = await second.health();
	assert.equal(waiting.ready, false, 'a shard must not join while an unsharded instance runs');
	await before.close();
	await Promise.all([home.ready(), second.ready()]);

	for (const tenant of tenants) assert.equal(await shards.shardOf('accounts', tenant), 1);
	await shards.move(bank(), 'acme', 2);
	const replayed = await home
		.client(Accounts, callerOf('acme'))
		.deposit({ account: 'cash', id: 'old' }, { idempotencyKey: 'old' });
	assert.equal(replayed.number, 1);
	await assertBooks(second, 'acme', { cash: ['old'] });
	await assert.rejects(shards.start(bank({ isSharded: false })), /flotilla-0096-shards/);
});

test('a reserved shard gets only the tenants that are pinned to it', { skip }, async () => {
	await using shards = new Shards(2);
	const [fleet] = await shards.startAll(bank(), {
		shards: { 2: { databases: shards.engineOf(2), reserved: true } },
	});
	await shards.move(bank(), 'hooli', 2);
	for (const tenant of tenants) {
		await fleet?.client(Accounts, callerOf(tenant)).deposit({ account: 'cash', id: '1' });
		assert.equal(await shards.shardOf('accounts', tenant), tenant === 'hooli' ? 2 : 1);
	}
});

test('a process that has the wrong database for its shard does not serve', { skip }, async () => {
	await using shards = new Shards(2);
	await shards.startAll(bank());
	const on = (shard: number) => ({
		shard: 2,
		serve: ['accounts'],
		shards: { 2: { databases: shards.engineOf(shard) } },
	});
	await assert.rejects(
		shards.start(bank(), on(1)),
		hasCause('FLOTILLA_DATA_MISMATCH', /is that of shard 1/),
	);
	await using other = new Shards(2);
	const empty = await shards.start(bank(), {
		...on(2),
		shards: { 2: { databases: other.engineOf(2) } },
	});
	await assert.rejects(
		empty.ready(),
		hasCause('FLOTILLA_DATA_MISMATCH', /not the one that has joined/),
	);
	await empty.close();
});
