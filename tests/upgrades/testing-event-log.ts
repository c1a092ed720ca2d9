// The rows that earlier releases have left in an event log get their missing values from migrations, on any engine.
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestOptions, test } from 'node:test';
import * as fc from 'fast-check';
import { migrate } from '../../packages/flotilla/src/database/migrations/migrate.ts';
import { type Sql, sql } from '../../packages/flotilla/src/database/statements/sql.ts';
import { keyHash } from '../../packages/flotilla/src/features/events/model/share.ts';
import { alignCursor } from '../../packages/flotilla/src/features/events/store/backfill.ts';
import { completingMigrations } from '../../packages/flotilla/src/features/events/store/completing-migrations.ts';
import { deletedUntil } from '../../packages/flotilla/src/features/events/store/log.ts';
import { messagingMigrations } from '../../packages/flotilla/src/features/events/store/migrations.ts';
import { listParked } from '../../packages/flotilla/src/features/events/store/parked.ts';
import {
	lockReader,
	renewReader,
} from '../../packages/flotilla/src/features/events/store/readers.ts';
import { readEvents } from '../../packages/flotilla/src/features/events/store/unread-events.ts';
import type { Databases } from '../../packages/flotilla/src/host/database.ts';
import { nodeHost } from '../../packages/flotilla/src/node/node-host.ts';
import { idempotencyMigrations } from '../../packages/flotilla/src/work/idempotency-migrations.ts';

const [placed, paid] = ['orders@1/placed', 'orders@1/paid'] as const;

/** A log that lacks only the completing migrations. */
async function openEarlier(opened: AsyncDisposableStack, databases: Databases) {
	const { path: directory } = opened.use(await mkdtempDisposable(join(tmpdir(), 'event-log-')));
	const database = await databases.open('orders', { directory });
	opened.defer(() => database.close());
	const all = [...idempotencyMigrations, ...messagingMigrations];
	const earlier = all.filter((one) => !completingMigrations.includes(one));
	await migrate(database, { platform: earlier, service: [] }, nodeHost());
	const run = (...statements: Sql[]) =>
		database.transaction((session) => Promise.all(statements.map((one) => session.query(one))));
	return {
		database,
		run,
		rows: async (query: Sql) => (await run(query))[0]?.rows ?? [],
		upgrade: () => migrate(database, { platform: all, service: [] }, nodeHost()),
	};
}

const logged = (position: number, key: string): Sql => sql`
	insert into flotilla_log (position, id, event, ordering_key, data, context, emitted_at_ms)
	values (${position}, ${`e${position}`}, ${placed}, ${key}, '{}', '{}', 0)`;

/** Any characters that a database can hold, mixed with whole and partial marks of tenants. */
async function someKeys(): Promise<readonly string[]> {
	const character = fc.string({ unit: 'binary', maxLength: 1 }).filter((one) => one !== '\0');
	const part = fc.oneof(
		character,
		fc.constantFrom('@tenant=', '@tenant', 'a', 'é', '€', '😀', ' ', '\\'),
	);
	const key = fc.array(part, { maxLength: 12 }).map((parts) => parts.join(''));
	return [
		...new Set([
			'',
			'order-1',
			'x'.repeat(1_000),
			...(await fc.sample(key, { seed: 87, numRuns: 300 })),
		]),
	];
}

export function testEarlierEventLog(
	name: string,
	databases: () => Databases,
	options: TestOptions = {},
): void {
	test(
		`${name}: events and parked keys without a hash are in the share of their key`,
		options,
		async () => {
			await using opened = new AsyncDisposableStack();
			const { database, run, rows, upgrade } = await openEarlier(opened, databases());
			const keys = await someKeys();
			await run(
				...keys.map((key, index) => logged(index + 1, key)),
				sql`insert into flotilla_parked (reader, ordering_key, position, attempts, next_at_ms, error)
				select 'audit', ordering_key, position, 1, 0, '' from flotilla_log`,
				sql`insert into flotilla_readers (reader, events, position, renewed_at_ms)
				values ('mail', ${JSON.stringify({ [placed]: 0 })}, 0, 0)`,
			);
			await upgrade();
			for (const table of [sql`flotilla_log`, sql`flotilla_parked`]) {
				const found = await rows(sql`select key_hash from ${table} order by position`);
				assert.deepEqual(
					found.map((row) => Number(row.key_hash)),
					keys.map(keyHash),
				);
			}
			for (const index of [0, 1, 2]) {
				const claim = { index, count: 3, holder: `holder ${index}` };
				const range = { reader: 'mail', events: [placed], after: 0, count: keys.length, claim };
				const { events } = await database.transaction(async (session) => {
					await alignCursor(session, 'mail', 0, claim);
					return readEvents(session, range);
				});
				assert.deepEqual(
					events.map(({ orderingKey }) => orderingKey),
					keys.filter((key) => keyHash(key) % 3 === index),
				);
			}
		},
	);

	test(
		`${name}: a key that a new subscription parks is listed only in its own share`,
		options,
		async () => {
			await using opened = new AsyncDisposableStack();
			const { database, run, upgrade } = await openEarlier(opened, databases());
			const keys = [...'abcdefgh'];
			await run(
				...keys.map((key, index) => logged(index + 1, key)),
				sql`insert into flotilla_readers (reader, position, renewed_at_ms) values ('mail', 8, 0)`,
				sql`insert into flotilla_start_points values ('mail', ${placed}, 0, 1)`,
			);
			await upgrade();
			await database.transaction(async (session) => {
				await renewReader(session, { subscriber: 'mail', events: [placed] }, 0);
				await alignCursor(session, 'mail', 0);
			});
			for (const index of [0, 1]) {
				const parked = await database.snapshot((session) =>
					listParked(session, 'mail', 10, { index, count: 2 }),
				);
				assert.deepEqual(
					parked.map(({ key }) => key),
					keys.filter((key) => keyHash(key) % 2 === index),
				);
			}
		},
	);

	test(
		`${name}: events that were deleted without a record count as deleted, and a gap does not`,
		options,
		async () => {
			for (const [oldest, expected] of [
				[3, 6],
				[7, 2],
				[0, 2],
			]) {
				await using opened = new AsyncDisposableStack();
				const { run, rows, upgrade } = await openEarlier(opened, databases());
				await run(
					logged(7, 'a'),
					sql`update flotilla_start_points set position = 2 where event = 'deleted'`,
					sql`update flotilla_start_points set position = ${oldest} where event = 'oldest'`,
				);
				await upgrade();
				const found = await rows(
					sql`select event, ${deletedUntil} as deleted from flotilla_start_points`,
				);
				assert.deepEqual(
					found.map(({ event, deleted }) => [event, deleted]),
					[['deleted', expected]],
				);
			}
		},
	);

	test(
		`${name}: a reader that has not said which events it knows, knows those to which it subscribes`,
		options,
		async () => {
			await using opened = new AsyncDisposableStack();
			const { database, run, upgrade } = await openEarlier(opened, databases());
			const readers = [
				['silent', JSON.stringify({ [placed]: 1, [paid]: 2 }), null, [placed, paid]],
				['idle', '{}', null, []],
				['declared', null, null, []],
				['explicit', '{}', JSON.stringify([paid]), [paid]],
			] as const;
			await run(
				...readers.map(
					([reader, events, known]) => sql`
				insert into flotilla_readers (reader, events, known_events, position, renewed_at_ms)
				values (${reader}, ${events}, ${known}, 0, 0)`,
				),
			);
			await upgrade();
			for (const [reader, , , expected] of readers) {
				const row = await database.transaction((session) => lockReader(session, reader));
				assert.deepEqual(row?.known, expected, reader);
			}
		},
	);
}
