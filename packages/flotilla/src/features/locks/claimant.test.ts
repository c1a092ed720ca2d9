import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { readGrants } from '../../database/leases/lease-table.ts';
import { migrate } from '../../database/migrations/migrate.ts';
import { sql } from '../../database/statements/sql.ts';
import type { LockQueues } from '../../host/lock-store.ts';
import { nodeHost } from '../../node/node-host.ts';
import { messagingMigrations } from '../events/store/migrations.ts';
import { Claimant } from './claimant.ts';
import { lockLimits } from './limits.ts';
import { locksMigration } from './migration.ts';
import { recordedLocks } from './recorded-locks.ts';
import { SqlLocks } from './sql-locks.ts';

const claimOf = (id: string, name = 'lock/a') => ({
	name,
	id,
	instance: 'one',
	ttlMs: 3_000,
	holds: [],
});

async function open() {
	const host = nodeHost();
	const directory = await mkdtemp(join(tmpdir(), 'claimant-'));
	const database = await host.databases.open('books', { directory });
	await migrate(
		database,
		{ platform: [...messagingMigrations, locksMigration], service: [] },
		host,
	);
	const clock = new ManualClock();
	const store = new SqlLocks(database, clock);
	const claimant = (id: string, queues: LockQueues = store): Claimant => {
		const claim = claimOf(id);
		return new Claimant({
			service: 'books',
			claim,
			ticket: queues.ticket(claim),
			clock,
			isAbandoned: () => false,
			releases: new Set(),
		});
	};
	const close = () => database.close().then(() => rm(directory, { recursive: true }));
	return { database, clock, store, claimant, [Symbol.asyncDispose]: close };
}

test('a holder that cannot renew is notified at two thirds, counted from before its request', async () => {
	await using site = await open();
	const holder = site.claimant('1');
	const acquired = holder.acquire(0);
	site.clock.advance(700);
	await acquired;
	await site.database.close();
	site.clock.advance(1_299);
	await turn();
	assert.ok(!holder.ended.signal.aborted);
	site.clock.advance(1);
	assert.equal(holder.ended.reason?.code, 'FLOTILLA_LOCK_LOST');
});

test('a renewal also counts from before its request', async () => {
	await using site = await open();
	const holder = site.claimant('1');
	await holder.acquire(0);
	// The renewal leaves at 1,000 ms, and its response arrives at 1,700 ms.
	site.clock.advance(1_000);
	site.clock.advance(700);
	await site.database.transaction(async () => {});
	await turn();
	await site.database.close();
	site.clock.advance(1_299);
	await turn();
	assert.ok(!holder.ended.signal.aborted);
	site.clock.advance(1);
	assert.equal(holder.ended.reason?.code, 'FLOTILLA_LOCK_LOST');
});

test('a grant that arrives after two thirds is not handed out', async () => {
	await using site = await open();
	const acquired = site.claimant('1').acquire(5_000);
	site.clock.advance(2_000);
	await assert.rejects(acquired, { code: 'FLOTILLA_LOCK_LOST', effect: 'none' });
});

test('a silent store fails the claim at waitMs, and its late grant is released', async () => {
	await using site = await open();
	const late = site.claimant('1');
	const acquired = late.acquire(1_500);
	site.clock.advance(1_500);
	await assert.rejects(acquired, { code: 'FLOTILLA_UNAVAILABLE', effect: 'none' });
	await late.release();
	assert.deepEqual(await site.store.list(), []);
});

test('a release wakes the next waiter without a poll, and idle locks need no timer', async () => {
	await using site = await open();
	assert.equal(site.clock.timers, 0);
	const [first, second, third] = [site.claimant('1'), site.claimant('2'), site.claimant('3')];
	const turns = [first, second, third].map((one) => one.acquire(5_000));
	await turns[0];
	await first.release();
	await turns[1];
	assert.ok(!third.isHolder);
	await second.release();
	await turns[2];
	await third.release();
	site.clock.advance(lockLimits.sweepIntervalMs);
	await site.store.list();
	await turn();
	assert.equal(site.clock.timers, 0);
});

test('an embedded database frees the locks of its previous process at once', async () => {
	await using site = await open();
	const token = await site.claimant('1').acquire(0);
	const next = await new SqlLocks(site.database, site.clock).ticket(claimOf('2')).take();
	assert.deepEqual(next, { token: token + 1, ahead: 0 });
});

test('the record of a holder is swept when another store has dropped its claim', {
	timeout: 60_000,
}, async ({ signal }) => {
	await using site = await open();
	await using other = await open();
	const queues = recordedLocks(other.store, site.database, site.clock);
	for (const id of ['alive', 'dead']) await queues.ticket(claimOf(id, id)).take();
	await other.store.ticket(claimOf('dead', 'dead')).release();
	site.clock.advance(lockLimits.sweepIntervalMs);
	while (site.clock.timers === 0) await turn(undefined, { signal });
	const rows = await readGrants(site.database, sql`select holder from flotilla_leases`);
	assert.deepEqual(
		rows.map(({ holder }) => holder),
		['alive'],
	);
});
