import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { migrate } from '../../../database/migrations/migrate.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { ClaimLost } from '../model/share.ts';
import { appendEvents } from '../store/append.ts';
import { alignCursor } from '../store/backfill.ts';
import { messagingMigrations } from '../store/migrations.ts';
import { parkKey } from '../store/parked.ts';
import { renewReader } from '../store/readers.ts';
import type { ReadEvents, ReadRange } from '../store/unread-events.ts';
import { LogReads } from './log-reads.ts';

const [placed, paid, shipped] = ['orders@1/placed', 'orders@1/paid', 'orders@1/shipped'] as const;

async function open(opened: AsyncDisposableStack) {
	const host = nodeHost();
	const { path: directory } = opened.use(await mkdtempDisposable(join(tmpdir(), 'reads-')));
	const database = await host.databases.open('orders', { directory });
	opened.defer(() => database.close());
	await migrate(database, { platform: messagingMigrations, service: [] }, host);
	let snapshots = 0;
	const reads = new LogReads({
		transaction: (work) => database.transaction(work),
		snapshot: (work) => {
			snapshots++;
			return database.snapshot(work);
		},
	});
	return {
		reads,
		snapshots: () => snapshots,
		emit: (all: readonly (readonly [event: string, key: string])[]) => {
			const rest = { data: '{}', context: '{}', emittedAtMs: 0 };
			const events = all.map(([event, key]) => ({ ...rest, id: key, event, orderingKey: key }));
			return database.transaction((session) => appendEvents(session, events, false));
		},
		park: (reader: string, key: string) =>
			database.transaction((session) =>
				parkKey(session, reader, { key, position: 1, attempts: 1, nextAtMs: 0, error: '' }),
			),
		/** Subscribes a reader, and returns its first range. */
		claim: (
			reader: string,
			events: readonly string[],
			{ index = 0, count = 1, holder = reader } = {},
		): Promise<ReadRange> =>
			database.transaction(async (session) => {
				const claim = { index, count, holder };
				await renewReader(session, { subscriber: reader, events }, 0);
				await alignCursor(session, reader, 0, claim);
				return { reader, events, after: 0, count: 10, claim };
			}),
	};
}

function positionsOf({ events }: ReadEvents): readonly number[] {
	return events.map(({ position }) => position);
}

test('readers with the same cursor share one statement, and each gets only its events', async () => {
	await using opened = new AsyncDisposableStack();
	const { reads, claim, emit, snapshots } = await open(opened);
	const ranges = [await claim('mail', [placed, paid]), await claim('stock', [paid])];
	await emit([placed, paid, shipped].map((event) => [event, 'a']));
	const found = await Promise.all(ranges.map((range) => reads.shared(range)));
	assert.deepEqual(found.map(positionsOf), [[1, 2], [2]]);
	assert.deepEqual(
		found.map(({ position }) => position),
		[3, 3],
	);
	assert.equal(snapshots(), 1);
});

test('a reader does not join a statement that has been issued', async () => {
	await using opened = new AsyncDisposableStack();
	const { reads, claim, snapshots } = await open(opened);
	const early = [await claim('mail', [placed]), await claim('stock', [placed])];
	const late = await claim('search', [placed]);
	const first = early.map((range) => reads.shared(range));
	while (snapshots() === 0) await Promise.resolve();
	await Promise.all([...first, reads.shared(late)]);
	assert.equal(snapshots(), 2);
});

test('a reader that has lost its claim reads nothing, and does not stop the others', async () => {
	await using opened = new AsyncDisposableStack();
	const { reads, claim, emit } = await open(opened);
	const [mail, stock] = [await claim('mail', [placed]), await claim('stock', [placed])];
	await claim('stock', [placed], { holder: 'successor' });
	await emit([[placed, 'a']]);
	const [kept, lost] = [reads.shared(mail), reads.shared(stock)];
	await assert.rejects(lost, ClaimLost);
	assert.deepEqual(positionsOf(await kept), [1]);
});

test('readers that want too many events for one statement read separately', async () => {
	await using opened = new AsyncDisposableStack();
	const { reads, claim, emit } = await open(opened);
	const many = (reader: string) =>
		claim(reader, [placed, ...Array.from({ length: 600 }, (_, n) => `orders@1/${reader}${n}`)]);
	const ranges = [await many('mail'), await many('stock')];
	await emit([[placed, 'a']]);
	const found = await Promise.all(ranges.map((range) => reads.shared(range)));
	assert.deepEqual(found.map(positionsOf), [[1], [1]]);
});

test('together or alone, a reader gets the same events, whatever the others want or have parked', async () => {
	const [event, key] = [
		fc.constantFrom(placed, paid, shipped),
		fc.constantFrom('a', 'b', 'c', 'd'),
	];
	const reader = fc.record({
		events: fc.uniqueArray(event, { minLength: 1 }),
		parked: fc.uniqueArray(key, { maxLength: 1 }),
		index: fc.constantFrom(0, 0, 1),
		after: fc.constantFrom(0, 0, 2),
		count: fc.constantFrom(2, 2, 10),
	});
	const readers = fc.array(reader, { minLength: 2, maxLength: 5 });
	const log = fc.array(fc.tuple(event, key), { minLength: 5, maxLength: 20 });
	const property = fc.property(readers, log, async (given, events) => {
		await using opened = new AsyncDisposableStack();
		const { reads, claim, emit, park } = await open(opened);
		const ranges: ReadRange[] = [];
		for (const [number, { events, parked, index, after, count }] of given.entries()) {
			const range = await claim(`reader${number}`, events, { index, count: 2 });
			ranges.push({ ...range, after, count });
			for (const one of parked) await park(range.reader, one);
		}
		await emit(events);
		const readAll = async (how: 'alone' | 'shared', range: ReadRange): Promise<number[]> => {
			const page = await reads[how](range);
			const rest = page.isFull ? await readAll(how, { ...range, after: page.position }) : [];
			return [...positionsOf(page), ...rest];
		};
		assert.deepEqual(
			await Promise.all(ranges.map((range) => readAll('shared', range))),
			await Promise.all(ranges.map((range) => readAll('alone', range))),
		);
	});
	await fc.assert(property, { numRuns: 60 });
});
