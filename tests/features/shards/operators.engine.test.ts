import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
	adminClient,
	allPages,
	applyInBulk,
	describeFailure,
	JobsAdmin,
	LanesAdmin,
	ProcessesAdmin,
	SagasAdmin,
	selectInBulk,
} from 'flotilla/admin';
import type { Fleet } from 'flotilla/run';
import { until } from '../telemetry/testing-telemetry.ts';
import { Accounts, bank, callerOf } from './testing-bank.ts';
import { assertBooks, Shards, withoutPostgres } from './testing-shards.ts';

const TENANTS = ['one', 'two', 'three'];

test('the operator API covers all shards', { skip: withoutPostgres }, async (t) => {
	await using shards = new Shards(3);
	const app = bank();
	const [home, second, third] = (await shards.startAll(app)) as [Fleet, Fleet, Fleet];
	for (const [index, tenant] of TENANTS.entries()) {
		await shards.move(app, tenant, index + 1);
		const client = home.client(Accounts, callerOf(tenant));
		for (const id of ['a', 'b', 'c'])
			await client.depositLater({ account: id, id, delayMs: 3_600_000 });
		await client.requestLoan({ id: 'loan' });
	}
	// Any process reaches the whole app.
	const jobs = adminClient(JobsAdmin, second);
	const shardsOf = ({ items }: { items: readonly { shard?: number | undefined }[] }) =>
		items.map(({ shard }) => shard).toSorted();

	await t.test('processes show their shard, and no broken link to another one', async () => {
		const processes = await adminClient(ProcessesAdmin, second).list({});
		assert.deepEqual(shardsOf(processes), [1, 2, 3]);
		const links = processes.items.flatMap((one) => one.links);
		const instanceOn = (shard: number) =>
			processes.items.find((one) => one.shard === shard)?.instance;
		const toThird = links.filter(({ service }) => service === 'accounts@1#3');
		assert.deepEqual(new Set(toThird.map(({ instance }) => instance)), new Set([instanceOn(3)]));
	});

	await t.test('the pages of a list have each item once', async () => {
		const all = await allPages((page) => jobs.list({ state: 'delayed' }, page), { limit: 2 });
		assert.deepEqual(shardsOf(all), [1, 1, 1, 2, 2, 2, 3, 3, 3]);
		assert.equal(new Set(all.items.map(({ id }) => id)).size, 9);
		assert.ok(all.isComplete);
		assert.deepEqual(shardsOf(await jobs.list({ state: 'delayed' }, { shard: 3 })), [3, 3, 3]);
	});

	await t.test('an action finds the shard of its item', async () => {
		const [job] = (await jobs.list({ state: 'delayed' }, { shard: 3 })).items;
		const discarded = await jobs.discard({ id: String(job?.id) }, { service: 'accounts' });
		assert.deepEqual(shardsOf(discarded), [3]);
		const sagas = adminClient(SagasAdmin, home);
		const id = 'loan@tenant=two';
		await until(async () => (await sagas.show({ id })).items[0]?.state === 'waiting' || undefined);
		assert.deepEqual(shardsOf(await sagas.compensate({ id }, { service: 'accounts' })), [2]);
		await until(
			async () => (await sagas.show({ id })).items[0]?.state === 'compensated' || undefined,
		);
	});

	await t.test('a lane pauses and resumes on every shard', async () => {
		const lanes = adminClient(LanesAdmin, third);
		const command = 'accounts.deposit';
		assert.deepEqual(shardsOf(await lanes.pause({ command }, { service: 'accounts' })), [1, 2, 3]);
		assert.deepEqual(shardsOf(await lanes.resume({ command }, { service: 'accounts' })), [1, 2, 3]);
	});

	await t.test('a bulk action changes the items of all shards', async () => {
		const selection = await selectInBulk(jobs, { action: 'retry', filter: { state: 'delayed' } });
		const progress = await applyInBulk(selection, { perSecond: 1_000, sleep: async () => {} });
		assert.deepEqual(progress, { total: 8, changed: 8, skipped: 0, stillFailed: 0 });
		await assertBooks(home, 'two', { a: ['a'], b: ['b'], c: ['c'] });
	});

	await t.test('a result names the shard that has not responded', async () => {
		const missing = async () => {
			const { isComplete, failures } = await jobs.list({}, { service: 'accounts' });
			assert.equal(isComplete, false);
			return failures.filter(({ shard }) => shard).map(describeFailure);
		};
		await third.close();
		assert.deepEqual(await missing(), ['accounts on shard 3: No process of this shard responds.']);
		assert.ok((await jobs.list({}, { service: 'accounts', shard: 2 })).isComplete);
		await home.close();
		assert.deepEqual(await missing(), ['accounts on shard 1: No process of this shard responds.']);
	});
});
