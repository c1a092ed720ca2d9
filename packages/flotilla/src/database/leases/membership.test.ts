import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { messagingMigrations } from '../../features/events/store/migrations.ts';
import { defaultLimits } from '../../limits.ts';
import { nodeHost } from '../../node/node-host.ts';
import { databaseLimits } from '../limits.ts';
import { migrate } from '../migrations/migrate.ts';
import { sql } from '../statements/sql.ts';
import { readGrants } from './lease-table.ts';
import { Membership } from './membership.ts';

const { leaseMs } = defaultLimits;
const { pollIntervalMs } = databaseLimits;

/** A member of a group, and a process that watches it. They share a clock. */
async function openGroup(opened: AsyncDisposableStack) {
	const host = nodeHost();
	const directory = await mkdtemp(join(tmpdir(), 'membership-'));
	opened.defer(() => rm(directory, { recursive: true }));
	const database = await host.databases.open('group', { directory });
	opened.defer(() => database.close());
	await migrate(database, { platform: messagingMigrations, service: [] }, host);
	const clock = new ManualClock(1_000_000);
	const member = new Membership({ database, clock, group: 'a', name: 'one', leaseMs });
	const watcher = new Membership({ database, clock, group: 'a', name: 'two', leaseMs });
	const read = () =>
		readGrants(database, sql`select name, holder, renewal from flotilla_leases order by name`);
	const find = async () => (await watcher.watch(await read())).map(({ holder }) => holder);
	/** Lets both poll for a time. Returns who is found in the end, and the number of renewals. */
	const poll = async (ms: number, state: 'alive' | 'crashed') => {
		let found = await find();
		let renewals = 0;
		for (let passed = 0; passed < ms; passed += pollIntervalMs) {
			clock.advance(pollIntervalMs);
			const [own] = await read();
			if (state === 'alive' && own !== undefined) await member.renew(own);
			if ((await read())[0]?.renewal !== own?.renewal) renewals++;
			found = await find();
		}
		return { found, renewals };
	};
	const probe = async () => watcher.probe(await read());
	await member.join('the first', []);
	return { member, watcher, clock, read, find, poll, probe };
}

test('a member is found by its description until it leaves', async () => {
	await using opened = new AsyncDisposableStack();
	const { member, find } = await openGroup(opened);
	assert.deepEqual(await find(), ['the first']);
	assert.equal(await member.leave(), true);
	assert.deepEqual(await find(), []);
});

test('an idle member writes once a minute, and is gone after three minutes without a renewal', async () => {
	await using opened = new AsyncDisposableStack();
	const { poll } = await openGroup(opened);
	assert.deepEqual(await poll(240_000, 'alive'), { found: ['the first'], renewals: 4 });
	assert.deepEqual((await poll(180_000 - pollIntervalMs, 'crashed')).found, ['the first']);
	assert.deepEqual((await poll(pollIntervalMs, 'crashed')).found, []);
});

test('a probed member that does not renew its lease is gone after its time', async () => {
	await using opened = new AsyncDisposableStack();
	const { poll, probe } = await openGroup(opened);
	await poll(50_000, 'crashed');
	await probe();
	assert.deepEqual((await poll(leaseMs - pollIntervalMs, 'crashed')).found, ['the first']);
	// A further probe does not restart the time.
	await probe();
	assert.deepEqual((await poll(pollIntervalMs, 'crashed')).found, []);
});

test('a probed member renews ten times, and is then idle again', async () => {
	await using opened = new AsyncDisposableStack();
	const { poll, probe } = await openGroup(opened);
	await probe();
	assert.deepEqual(await poll(60_000, 'alive'), { found: ['the first'], renewals: 10 });
});

test('a member that joins probes the others', async () => {
	await using opened = new AsyncDisposableStack();
	const { watcher, read, poll } = await openGroup(opened);
	await watcher.join('the second', await read());
	assert.deepEqual((await poll(leaseMs, 'crashed')).found, ['the second']);
});

test('no member is dropped because the database was unavailable', async () => {
	await using opened = new AsyncDisposableStack();
	const { clock, find, poll, probe } = await openGroup(opened);
	await probe();
	await find();
	clock.advance(60_000);
	assert.deepEqual((await poll(leaseMs / 2, 'crashed')).found, ['the first']);
});
