import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ManualClock } from '../call/testing-manual-clock.ts';
import { messagingMigrations } from '../features/events/migrations.ts';
import { defaultLimits } from '../limits.ts';
import { nodeHost } from '../node/node-host.ts';
import { databaseLimits } from './limits.ts';
import { Membership } from './membership.ts';
import { migrate } from './migrate.ts';

/** Two members of a group in one database. Only the first one joins, and its clock is frozen. */
async function openGroup(opened: AsyncDisposableStack) {
	const host = nodeHost();
	const directory = await mkdtemp(join(tmpdir(), 'membership-'));
	opened.defer(() => rm(directory, { recursive: true }));
	const database = await host.databases.open('group', { directory });
	opened.defer(() => database.close());
	await migrate(database, { platform: messagingMigrations, service: [] }, host);
	const silent = new Membership({
		database,
		clock: new ManualClock(),
		group: 'a',
		name: 'one',
		leaseMs: defaultLimits.leaseMs,
	});
	opened.defer(() => silent.leave());
	await silent.enter('the first');
	const clock = new ManualClock(1_000_000);
	const watcher = new Membership({
		database,
		clock,
		group: 'a',
		name: 'two',
		leaseMs: defaultLimits.leaseMs,
	});
	/** Watches for a time without a renewal. */
	const watch = async (ms: number): Promise<readonly string[]> => {
		let found = await watcher.find();
		for (let passed = 0; passed < ms; passed += databaseLimits.pollIntervalMs) {
			clock.advance(databaseLimits.pollIntervalMs);
			found = await watcher.find();
		}
		return found;
	};
	return { silent, watcher, clock, watch };
}

test('a member is found by its description until it leaves', async () => {
	await using opened = new AsyncDisposableStack();
	const { silent, watcher } = await openGroup(opened);
	assert.deepEqual(await watcher.find(), ['the first']);
	await silent.leave();
	assert.deepEqual(await watcher.find(), []);
});

test('a member that does not renew its lease is gone after its time', async () => {
	await using opened = new AsyncDisposableStack();
	const { watch } = await openGroup(opened);
	assert.deepEqual(await watch(defaultLimits.leaseMs - databaseLimits.pollIntervalMs), [
		'the first',
	]);
	assert.deepEqual(await watch(databaseLimits.pollIntervalMs), []);
});

test('no member is dropped because the database was unavailable', async () => {
	await using opened = new AsyncDisposableStack();
	const { watcher, clock, watch } = await openGroup(opened);
	await watcher.find();
	clock.advance(60_000);
	assert.deepEqual(await watch(defaultLimits.leaseMs / 2), ['the first']);
});
