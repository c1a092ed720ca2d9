import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { messagingMigrations } from '../../features/events/store/migrations.ts';
import { defaultLimits } from '../../limits.ts';
import { nodeHost } from '../../node/node-host.ts';
import { databaseLimits } from '../limits.ts';
import { migrate } from '../migrations/migrate.ts';
import { Lease } from './lease.ts';

interface Instance {
	readonly lease: Lease;
	/** The events reported by the lease, in order. */
	readonly reported: readonly string[];
	/** Lets time pass on its own clock, and waits until it has looked at the lease. */
	pass(ms: number): Promise<void>;
}

/** Instances that compete for one lease in one database, each with its own clock. */
async function compete(
	opened: AsyncDisposableStack,
	count: number,
	isBusy?: (number: number) => boolean,
): Promise<readonly Instance[]> {
	const host = nodeHost();
	const directory = await mkdtemp(join(tmpdir(), 'lease-'));
	opened.defer(() => rm(directory, { recursive: true }));
	const database = await host.databases.open('sender', { directory });
	opened.defer(() => database.close());
	await migrate(database, { platform: messagingMigrations, service: [] }, host);
	const instances: Instance[] = [];
	for (let number = 1; number <= count; number++) {
		const clock = new ManualClock(number * 1_000_000);
		const reported: string[] = [];
		const lease = new Lease({
			database,
			clock,
			name: 'delivery',
			holder: `instance ${number}`,
			leaseMs: defaultLimits.leaseMs,
			isBusy: isBusy && (() => isBusy(number)),
		});
		const pass = async (ms: number): Promise<void> => {
			clock.advance(ms);
			// It sets the next timer when it has looked.
			while (clock.timers === 0) await turn();
		};
		lease.start((isHeld) => reported.push(isHeld ? 'gained' : 'lost'));
		opened.defer(() => lease.close());
		await pass(0);
		instances.push({ lease, reported, pass });
	}
	return instances;
}

const holders = (instances: readonly Instance[]): readonly boolean[] =>
	instances.map(({ lease }) => lease.held);

test('a holder that renews its lease keeps it, and the next one gets it on release', async () => {
	await using opened = new AsyncDisposableStack();
	const instances = await compete(opened, 2);
	const [first, second] = instances as [Instance, Instance];
	for (let ms = 0; ms < 3 * defaultLimits.leaseMs; ms += databaseLimits.pollIntervalMs) {
		await first.pass(databaseLimits.pollIntervalMs);
		await second.pass(databaseLimits.pollIntervalMs);
		assert.deepEqual(holders(instances), [true, false]);
	}
	await first.lease.close();
	await second.pass(databaseLimits.pollIntervalMs);
	assert.deepEqual(holders(instances), [false, true]);
});

test('another instance replaces a stalled holder, which finds out when it resumes', async () => {
	await using opened = new AsyncDisposableStack();
	const instances = await compete(opened, 3);
	const [first, ...others] = instances as [Instance, ...Instance[]];
	const passAll = (ms: number) => Promise.all(others.map((one) => one.pass(ms)));
	await passAll(databaseLimits.pollIntervalMs);
	assert.deepEqual(holders(instances), [true, false, false]);
	await passAll(defaultLimits.leaseMs);
	assert.equal(others.filter(({ lease }) => lease.held).length, 1);
	assert.ok(first.lease.held, 'it does not know yet');
	await first.pass(defaultLimits.leaseMs);
	assert.ok(!first.lease.held);
	assert.deepEqual(first.reported, ['gained', 'lost']);
});

test('an instance that lost its lease unnoticed releases nothing when it closes', async () => {
	await using opened = new AsyncDisposableStack();
	const instances = await compete(opened, 3);
	const [first, second, third] = instances as [Instance, Instance, Instance];
	await second.pass(defaultLimits.leaseMs);
	assert.deepEqual(holders(instances), [true, true, false]);
	await first.lease.close();
	await third.pass(databaseLimits.pollIntervalMs);
	assert.deepEqual(holders(instances), [false, true, false]);
});

test('a lease on demand is held from a claim until the work has ended, and is then free for all', async () => {
	await using opened = new AsyncDisposableStack();
	let busy = 0;
	const instances = await compete(opened, 2, (number) => number === busy);
	const [first, second] = instances as [Instance, Instance];
	const pass = async (ms: number): Promise<void> => {
		for (let passed = 0; passed < ms; passed += 500)
			for (const one of instances) await one.pass(500);
	};
	assert.deepEqual(holders(instances), [false, false]);
	assert.deepEqual([await first.lease.claim(), await second.lease.claim()], [true, false]);
	busy = 1;
	await pass(3 * defaultLimits.leaseMs);
	assert.deepEqual(holders(instances), [true, false]);
	busy = 0;
	await pass(databaseLimits.idleLeaseMs);
	assert.deepEqual(holders(instances), [false, false]);
	assert.deepEqual([first.reported, second.reported], [['gained'], ['gained', 'lost', 'gained']]);
	assert.ok(await second.lease.claim());
});

test('a lease on demand is taken from a stalled holder without a claim, and released again', async () => {
	await using opened = new AsyncDisposableStack();
	const [first, second] = (await compete(opened, 2, () => false)) as [Instance, Instance];
	await first.lease.claim();
	await second.pass(databaseLimits.pollIntervalMs);
	await second.pass(defaultLimits.leaseMs);
	assert.ok(second.lease.held);
	for (const _ of [1, 2]) await second.pass(databaseLimits.idleLeaseMs);
	assert.ok(!second.lease.held);
});
