import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { Orders } from '@shop/contracts';
import { adminClient, JobsAdmin } from 'flotilla/admin';
import { Appointments } from './reminders/contracts.ts';
import { Tallies } from './tallies/contracts.ts';

const shop = import.meta.resolve('../../../examples/shop/app/src/app.ts');

test('idle instances hold no lease for jobs, sagas or projections, and take them again for work', async () => {
	const one = { users: 1, products: 1, payments: 1, cards: 1, wallets: 1, visits: 1 };
	const options = { seed: 1, instances: { ...one, orders: 2 }, faults: 'none' } as const;
	const { failures } = await simulate(shop, options, async (world) => {
		const principal = { subject: 'ada', issuer: 'shop', scopes: ['user'] };
		const orders = world.client(Orders, { principal });
		const held = (): readonly string[] => {
			const rows = world.rows('orders')`
				select name from flotilla_leases
				where name like 'jobs/%' or name like 'sagas/%' or name like 'view %' order by name`;
			return rows.map(({ name }) => String(name).replace(/\/.*/, ''));
		};
		await world.sleep(10_000);
		for (const count of [1, 2]) {
			await orders.place({ lines: [{ sku: 'COF-001', quantity: 1 }] });
			await adminClient(JobsAdmin, world).retry({ id: 'every/importOld' }, { service: 'orders' });
			await world.sleep(2_000);
			assert.deepEqual(
				[...new Set(held())],
				['jobs', 'sagas', 'view by_customer@1', 'view sales@1'],
			);
			await world.sleep(6_000);
			assert.deepEqual(held(), []);
			const { items } = await orders.list({});
			assert.equal(items.filter(({ status }) => status === 'confirmed').length, count);
		}
	});
	assert.deepEqual(failures, []);
});

test('an instance that has never seen a job takes over the first one of another in time', async () => {
	const app = import.meta.resolve('./reminders/app.ts');
	const source = readFileSync(new URL(app), 'utf8').replace(/schedules: .*/, '');
	const replacements = new Map([[app, source]]);
	for (const machine of ['appointments-1', 'appointments-2']) {
		const { failures } = await simulate(
			app,
			{ seed: 1, faults: 'none', replacements },
			async (world) => {
				world.double('https://mail.example', async () => new Response(null, { status: 202 }));
				await world.sleep(1_000);
				await world.client(Appointments).book({ id: 'a', patient: 'ada', remindAfterMs: 2_000 });
				await world.sleep(100);
				world.faults.crash(machine);
				await world.sleep(3_000);
				assert.equal(world.rows('mailer')`select id from sent`.length, 1);
			},
		);
		assert.deepEqual(failures, [], machine);
	}
});

test('the processes of the shop write to the registry once a minute, until a connection to one of them fails', async () => {
	const options = {
		seed: 1,
		instances: 2,
		clients: 1,
		faults: 'none',
		registry: 'database',
		forMs: 200_000,
	} as const;
	const { failures } = await simulate(shop, options, async (world) => {
		const principal = { subject: 'ada', issuer: 'shop', scopes: ['user'] };
		const leases = () =>
			world.rows('flotilla-registry')`select holder, renewal from flotilla_leases`;
		const renewals = () => leases().reduce((sum, { renewal }) => sum + Number(renewal), 0);
		const hosts = () =>
			leases()
				.map(({ holder }) => JSON.parse(String(holder)).host)
				.sort();
		await world.client(Orders, { principal }).place({ lines: [{ sku: 'COF-001', quantity: 1 }] });
		await world.sleep(30_000);
		const [before, all] = [renewals(), hosts()];
		// In this time the instances of `visits` exchange their CRDTs.
		await world.sleep(60_000);
		assert.equal(renewals() - before, all.length);
		assert.deepEqual(hosts(), all);

		world.faults.crash('visits-2');
		await world.sleep(8_000);
		assert.deepEqual(
			hosts(),
			all.filter((host) => host !== 'visits-2'),
		);
	});
	assert.deepEqual(failures, []);
});

test('two living processes with one address are probed once a minute, and one that ends is dropped then', async () => {
	const options = {
		seed: 1,
		instances: 2,
		faults: 'none',
		registry: 'database',
		forMs: 300_000,
	} as const;
	const tallies = import.meta.resolve('./tallies/app.ts');
	const { failures } = await simulate(tallies, options, async (world) => {
		const leases = () => world.rows('flotilla-registry')`select renewal from flotilla_leases`;
		await world.client(Tallies).add({ key: 'k', isRejected: false });
		const twin = world.faults.twin('tallies-1');
		await world.sleep(20_000);
		let probedSeconds = 0;
		for (let second = 0; second < 60; second++) {
			await world.sleep(1_000);
			if (leases().some(({ renewal }) => Number(renewal) < 0)) probedSeconds++;
		}
		assert.ok(probedSeconds > 0 && probedSeconds < 30, `${probedSeconds} s`);
		const { length } = leases();
		twin.end();
		await world.sleep(70_000);
		assert.equal(leases().length, length - 1);
	});
	assert.deepEqual(failures, []);
});

test('the others take over the events of an instance that has died while it was idle', async () => {
	const options = {
		seed: 1,
		instances: { tallies: 3, mirror: 1 },
		faults: 'none',
		forMs: 200_000,
	} as const;
	const { failures } = await simulate(
		import.meta.resolve('./tallies/app.ts'),
		options,
		async (world) => {
			const tallies = world.client(Tallies);
			await world.sleep(40_000);
			world.faults.powerLoss('tallies-2');
			await world.times(12, async (index) => {
				const input = { key: `k${index}`, isRejected: false };
				await world.retry(() => tallies.add(input, { idempotencyKey: `${index}` }));
			});
			await world.sleep(10_000);
			assert.equal(world.rows('mirror')`select count from counts`.length, 12);
		},
	);
	assert.deepEqual(failures, []);
});
