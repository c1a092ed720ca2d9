import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock, test } from 'node:test';
import { migrate } from '../../../database/migrations/migrate.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { Database } from '../../../host/database.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { eventLimits } from '../limits.ts';
import type { Subscription } from '../model/subscriptions.ts';
import { appendEvents, numberPending } from './append.ts';
import { deleteOldEvents } from './log-deletion.ts';
import { messagingMigrations } from './migrations.ts';
import { parkKey } from './parked.ts';
import { declareReaders, listReaders, moveReader, renewReader } from './readers.ts';
import { readEvents } from './unread-events.ts';

const address = 'sender@1/sent';

async function openLog(
	opened: AsyncDisposableStack,
	platform = messagingMigrations,
): Promise<Database> {
	const directory = await mkdtemp(join(tmpdir(), 'log-'));
	opened.defer(() => rm(directory, { recursive: true }));
	const host = nodeHost();
	const database = await host.databases.open('sender', { directory });
	opened.defer(() => database.close());
	await migrate(database, { platform, service: [] }, host);
	return database;
}

const eventOf = (id: string, emittedAtMs = 0) => {
	return { id, event: address, orderingKey: id, data: '{}', context: '{}', emittedAtMs };
};

const append = (database: Database, ids: readonly string[], isShared = false, atMs = 0) =>
	database.transaction(async (session) =>
		appendEvents(
			session,
			ids.map((id) => eventOf(id, atMs)),
			isShared,
		),
	);

const idsAfter = (database: Database, after: number, count = 100) =>
	database.snapshot(async (session) => {
		const range = { reader: 'mail', events: [address], after, count };
		const { events, position } = await readEvents(session, range);
		return { ids: events.map(({ id }) => id), position };
	});

test('positions are dense, also after a transaction that failed', async () => {
	await using opened = new AsyncDisposableStack();
	const database = await openLog(opened);
	await append(database, ['a', 'b']);
	const failing = database.transaction(async (session) => {
		await appendEvents(session, [eventOf('lost')], false);
		throw new Error('it fails');
	});
	await assert.rejects(failing);
	await append(database, ['c']);
	assert.deepEqual(await idsAfter(database, 0), { ids: ['a', 'b', 'c'], position: 3 });
	assert.deepEqual(await idsAfter(database, 2), { ids: ['c'], position: 3 });
	assert.deepEqual(await idsAfter(database, 0, 2), { ids: ['a', 'b'], position: 2 });
});

test('on a shared database, events get their positions after the commit', async () => {
	await using opened = new AsyncDisposableStack();
	const database = await openLog(opened);
	const number = async () =>
		(await database.transaction((session) => numberPending(session, 'sqlite'))).map(({ id }) => id);
	const ids = Array.from({ length: eventLimits.numberingBatchSize + 1 }, (_, index) => `e${index}`);
	await append(database, ids, true);
	assert.deepEqual(await idsAfter(database, 0), { ids: [], position: 0 });
	const numbered = [await number(), await number(), await number()];
	assert.deepEqual(numbered, [ids.slice(0, -1), ids.slice(-1), []]);
	assert.deepEqual((await idsAfter(database, 0, ids.length)).ids, ids);
});

test('a reader that an app declares keeps its place, and renewals gather what it wants', async () => {
	await using opened = new AsyncDisposableStack();
	const database = await openLog(opened);
	const renew = (events: readonly string[], nowMs: number) =>
		database.transaction((session) => renewReader(session, { subscriber: 'mail', events }, nowMs));
	const readers = () => database.snapshot(listReaders);
	await database.transaction((session) => declareReaders(session, ['mail'], 1));
	await append(database, ['a']);
	const declared = {
		reader: 'mail',
		emitterVersion: undefined,
		events: undefined,
		position: 0,
		renewedAtMs: 1,
		retry: {},
	};
	assert.deepEqual(await readers(), [declared]);
	await renew(['old'], 2);
	await renew(['new'], 3);
	assert.deepEqual(await readers(), [{ ...declared, events: ['new', 'old'], renewedAtMs: 3 }]);
	const laterMs = 3 + eventLimits.subscriptionTtlMs;
	await renew(['new'], laterMs);
	assert.deepEqual(await readers(), [{ ...declared, events: ['new'], renewedAtMs: laterMs }]);
});

test('a renewal takes two statements after each kind of change', async () => {
	await using opened = new AsyncDisposableStack();
	const database = await openLog(opened);
	const renew = (subscription: Omit<Subscription, 'subscriber'>, nowMs: number) =>
		database.transaction(async (session) => {
			const query = mock.fn(session.query.bind(session));
			await renewReader({ query }, { subscriber: 'mail', ...subscription }, nowMs);
			return query.mock.callCount();
		});
	const changes = [
		['the first', { events: ['a'] }, 1],
		['a declined event', { events: ['a'], known: ['a', 'b'] }, 2],
		['a subscription to a known event', { events: ['a', 'b'] }, 3],
		['a policy', { events: ['a'], retry: { a: { maxAttempts: 3 } } }, 4],
		['no policy', { events: ['a'] }, 5],
		['an expiry', { events: ['a'] }, 5 + eventLimits.subscriptionTtlMs],
	] as const;
	for (const [name, subscription, nowMs] of changes) {
		await renew(subscription, nowMs);
		assert.equal(await renew(subscription, nowMs), 2, name);
	}
});

test('an event goes when it is old and every reader has passed it', async () => {
	await using opened = new AsyncDisposableStack();
	const database = await openLog(opened);
	const sweep = () => database.transaction((session) => deleteOldEvents(session, 10));
	await database.transaction(async (session) => {
		await declareReaders(session, ['mail', 'caller'], 0);
		await renewReader(session, { subscriber: 'caller', events: [] }, 0);
	});
	await append(database, ['a', 'b', 'c']);
	await append(database, ['young'], false, 20);
	assert.equal(await sweep(), 0, 'a reader has yet to see them');
	await database.transaction((session) => moveReader(session, 'mail', 4));
	const parked = { key: 'b', position: 2, attempts: 5, nextAtMs: 0, error: '' };
	await database.transaction((session) => parkKey(session, 'mail', parked));
	assert.equal(await sweep(), 1, 'a parked key holds the others');
	await database.transaction((session) => session.query(sql`delete from flotilla_parked`));
	assert.equal(await sweep(), 2);
	assert.deepEqual((await idsAfter(database, 0)).ids, ['young']);
	await append(database, ['next']);
	assert.equal((await idsAfter(database, 0)).position, 5, 'positions are never used again');
});

test('events that wait in an outbox of an earlier version move into the log', async () => {
	await using opened = new AsyncDisposableStack();
	const database = await openLog(opened, messagingMigrations.slice(0, 2));
	const insert = (subscriber: string, id: string) =>
		database.transaction((session) =>
			session.query(sql`
				insert into flotilla_outbox
					(subscriber, id, event, ordering_key, data, context, emitted_at_ms)
				values (${subscriber}, ${id}, ${address}, 'k', '{}', '{}', 0)`),
		);
	for (const id of ['a', 'b']) for (const one of ['mail', 'stock']) await insert(one, id);
	await insert('mail', 'c');
	await database.transaction((session) =>
		session.query(sql`insert into flotilla_subscriptions values ('mail', ${address}, 7)`),
	);
	await migrate(database, { platform: messagingMigrations, service: [] }, nodeHost());
	assert.deepEqual((await idsAfter(database, 0)).ids, ['a', 'b', 'c']);
	const [reader] = await database.snapshot(listReaders);
	assert.deepEqual(reader, {
		reader: 'mail',
		emitterVersion: undefined,
		events: undefined,
		position: 0,
		renewedAtMs: 7,
		retry: {},
	});
});
