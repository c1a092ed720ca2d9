import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { contract } from '../../../contract/contract.ts';
import { migrate } from '../../../database/migrations/migrate.ts';
import type { SqlSession } from '../../../host/database.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { eventLimits } from '../limits.ts';
import { findUnreadable } from '../runner/unreadable-events.ts';
import { appendEvents } from './append.ts';
import { alignCursor } from './backfill.ts';
import { expectSubscriptions } from './expected-subscriptions.ts';
import { discardEvent } from './failed-events.ts';
import { deleteOldEvents } from './log-deletion.ts';
import { messagingMigrations } from './migrations.ts';
import { parkKey, readParked } from './parked.ts';
import { listReaders, moveReader, renewReader } from './readers.ts';
import { expireStartPoints } from './start-points.ts';

const [placed, refunded] = ['orders@1/placed', 'orders@1/refunded'];
const both = [placed, refunded];
const hourMs = eventLimits.subscriptionTtlMs + 1;

/** The log of an emitter whose events all have one key, and which `mail` has read with a subscription to `placed`. */
async function openLog(context: TestContext, known = [placed]) {
	const directory = await mkdtemp(join(tmpdir(), 'backfill-'));
	const host = nodeHost();
	const database = await host.databases.open('orders', { directory });
	context.after(() => database.close().then(() => rm(directory, { recursive: true })));
	await migrate(database, { platform: messagingMigrations, service: [] }, host);
	const tx = <T>(work: (session: SqlSession) => Promise<T>) => database.transaction(work);
	let head = 0;
	const log = {
		tx,
		nowMs: 1,
		start: (events: string[], where: 'in the app' | 'separate') => {
			const declared =
				where === 'separate' ? [] : [{ reader: 'mail', known: events, isRemote: true }];
			return tx((session) => expectSubscriptions(session, { events, declared }, log.nowMs));
		},
		subscribe: (events: string[], known = events) =>
			tx(async (session) => {
				await renewReader(session, { subscriber: 'mail', events, known }, log.nowMs);
				return alignCursor(session, 'mail', log.nowMs);
			}),
		/** Emits events, which the cursor passes. */
		pass: (...events: string[]) =>
			tx(async (session) => {
				const rest = { orderingKey: 'k', data: '{}', context: '{}', emittedAtMs: 0 };
				const rows = events.map((event) => ({ id: `${++head}`, event, ...rest }));
				await appendEvents(session, rows, false);
				await moveReader(session, 'mail', head);
			}),
		park: (position: number) => {
			const parked = { key: 'k', position, attempts: 5, nextAtMs: 0, error: '' };
			return tx((session) => parkKey(session, 'mail', parked));
		},
		discard: () =>
			tx((session) => discardEvent(session, { reader: 'mail', key: 'k', events: both })),
		missed: async () => {
			const range = { reader: 'mail', key: 'k', events: both, from: 1, until: 0, count: 10 };
			return (await tx((session) => readParked(session, range))).map(({ position }) => position);
		},
		sweep: () =>
			tx(async (session) => {
				await expireStartPoints(session, log.nowMs);
				return deleteOldEvents(session, log.nowMs);
			}),
	};
	await log.start(known, 'in the app');
	await log.subscribe([placed], known);
	return log;
}

test('retention keeps a new event until the subscriber has it', async (context) => {
	const log = await openLog(context);
	await log.pass(placed);
	await log.start(both, 'separate');
	await log.pass(refunded, placed, refunded);
	log.nowMs += eventLimits.backfillRetentionMs;
	assert.equal(await log.sweep(), 1);
	const backfill = { event: refunded, missed: 2, overtaken: 1, hasExpired: false };
	assert.deepEqual((await log.subscribe(both))?.backfills, [backfill]);
	assert.equal(await log.sweep(), 0);
	assert.deepEqual(await log.missed(), [2, 4]);
	await log.park(5);
	await log.discard();
	assert.deepEqual(await log.missed(), [4]);
});

test('a failure that is recorded after its event was discarded does not count against the next event', async (context) => {
	const log = await openLog(context);
	await log.pass(placed, placed);
	await log.park(1);
	assert.equal((await log.discard())?.position, 1);
	await log.park(1);
	assert.equal(await log.discard(), undefined);
});

test('a subscription that comes too late is reported, and the log is not kept for it', async (context) => {
	const log = await openLog(context);
	await log.start(both, 'separate');
	await log.pass(refunded, placed);
	log.nowMs += eventLimits.backfillRetentionMs + 1;
	assert.equal(await log.sweep(), 1);
	await log.start(both, 'separate');
	const backfill = { event: refunded, missed: 0, overtaken: 0, hasExpired: true };
	assert.deepEqual((await log.subscribe(both))?.backfills, [backfill]);
});

test('a new subscription to an old event begins at a recent start of the emitter', async (context) => {
	for (const [afterMs, missed] of [
		[0, [2]],
		[hourMs, []],
	] as const) {
		const log = await openLog(context, both);
		await log.pass(refunded);
		await log.start(both, 'in the app');
		await log.pass(refunded);
		log.nowMs += afterMs;
		await log.subscribe(both);
		assert.deepEqual(await log.missed(), missed);
	}
});

for (const [start, afterMs, position] of [
	['a start with an empty log', 2 * hourMs, 0],
	['a recent start of the emitter', eventLimits.backfillRetentionMs, 1],
] as const) {
	test(`a subscriber that the emitter does not know begins at ${start}`, async (context) => {
		const log = await openLog(context);
		await log.pass(placed);
		log.nowMs += afterMs;
		await log.start(both, 'separate');
		await log.pass(refunded);
		const subscription = { subscriber: 'audit', events: both };
		await log.tx((session) => renewReader(session, subscription, log.nowMs));
		assert.equal((await log.tx(listReaders))[0]?.position, position);
	});
}

test('a key waits for the next version of a subscriber, unless that declines the event', async (context) => {
	const log = await openLog(context);
	await log.start(both, 'in the app');
	assert.deepEqual((await log.subscribe([placed]))?.events, both);
	assert.deepEqual((await log.subscribe([placed], both))?.events, [placed]);
	await log.start(both, 'in the app');
	assert.deepEqual((await log.subscribe([placed]))?.events, [placed]);
});

test('a key waits for an hour, and its new event outlasts that and a rollback', async (context) => {
	const log = await openLog(context);
	await log.start(both, 'in the app');
	await log.subscribe([placed]);
	await log.pass(refunded, placed);
	await log.park(1);
	const Old = contract('orders', { version: 1 });
	assert.equal(await log.tx((session) => findUnreadable(session, Old)), undefined);
	log.nowMs += hourMs;
	assert.deepEqual((await log.subscribe([placed]))?.events, [placed]);
	await log.pass(refunded);
	await log.park(4);
	await log.start(both, 'in the app');
	assert.deepEqual((await log.subscribe([placed]))?.events, [placed]);
	await log.subscribe(both);
	assert.deepEqual(await log.missed(), [1, 3]);
});

test('a dispatcher that has not heard of a subscription cannot skip its events', async (context) => {
	const log = await openLog(context, both);
	await log.pass(refunded);
	await log.tx((session) => renewReader(session, { subscriber: 'mail', events: both }, log.nowMs));
	await log.pass(refunded);
	await log.subscribe(both);
	assert.deepEqual(await log.missed(), [2]);
	await log.tx((session) => moveReader(session, 'mail', 3, [placed]));
	assert.equal((await log.tx(listReaders))[0]?.position, 2);
});
