import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { migrate } from '../../../database/migrations/migrate.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { idempotencyMigrations } from '../../../work/idempotency-migrations.ts';
import { type Claim, ClaimLost, keyHash } from '../model/share.ts';
import { alignCursor } from './backfill.ts';
import { messagingMigrations } from './migrations.ts';
import { listReaders, renewReader } from './readers.ts';
import { holdClaim, moveShare } from './shares.ts';
import { readEvents } from './unread-events.ts';

const events = ['orders@1/placed'];

async function open(opened: AsyncDisposableStack) {
	const host = nodeHost();
	const { path: directory } = opened.use(await mkdtempDisposable(join(tmpdir(), 'shares-')));
	const database = await host.databases.open('orders', { directory });
	opened.defer(() => database.close());
	await migrate(
		database,
		{ platform: [...idempotencyMigrations, ...messagingMigrations], service: [] },
		host,
	);
	const subscribe = (all: readonly string[]) =>
		database.transaction((session) => renewReader(session, { subscriber: 'mail', events: all }, 0));
	await subscribe(events);
	return {
		database,
		subscribe,
		claim: async (claim: Claim) =>
			(await database.transaction((session) => alignCursor(session, 'mail', 0, claim)))?.position,
		move: (claim: Claim, position: number) =>
			database.transaction((session) => moveShare(session, 'mail', claim, position)),
		cursor: async () => (await database.snapshot(listReaders))[0]?.position,
	};
}

const first = { index: 0, count: 2, holder: 'first' };
const second = { index: 1, count: 2, holder: 'second' };

test('the hash of a key never changes, and spreads similar keys', () => {
	assert.equal(keyHash('order-1'), 695507475);
	const keys = Array.from({ length: 1_000 }, (_, index) => `order-${4 * index}`);
	for (const share of Map.groupBy(keys, (key) => keyHash(key) % 4).values()) {
		assert.ok(share.length > 200 && share.length < 300, `${share.length} of 1000 keys`);
	}
});

test('the cursor follows the slowest share; a successor resumes its share, and new shares start at the cursor', async () => {
	await using opened = new AsyncDisposableStack();
	const { claim, move, cursor } = await open(opened);
	await claim(first);
	await move(first, 9);
	assert.equal(await cursor(), 0);
	await claim(second);
	await move(second, 4);
	assert.equal(await cursor(), 4);
	assert.equal(await claim({ ...first, holder: 'successor' }), 9);
	assert.equal(await claim({ index: 0, count: 3, holder: 'third' }), 4);
});

for (const [reason, next] of [
	['a successor', { ...first, holder: 'successor' }],
	['another number of shares', { index: 2, count: 3, holder: 'third' }],
	['a new subscription', second],
] as const) {
	test(`after ${reason}, the former holder can neither read, park nor move`, async () => {
		await using opened = new AsyncDisposableStack();
		const { database, claim, move, subscribe } = await open(opened);
		await claim(first);
		if (next === second) await subscribe([...events, 'orders@1/paid']);
		await claim(next);
		const range = { reader: 'mail', events, after: 0, count: 1, claim: first };
		await assert.rejects(
			database.snapshot((session) => readEvents(session, range)),
			ClaimLost,
		);
		await assert.rejects(
			database.transaction((session) => holdClaim(session, 'mail', first)),
			ClaimLost,
		);
		await assert.rejects(move(first, 9), ClaimLost);
	});
}
