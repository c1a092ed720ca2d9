// The round trips and commits of a command with three writes. Unlike times, counts are the same on every machine.
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { app, contract, service, type Writer } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { openPostgresProxy } from '../../packages/engines/postgres/src/testing-proxy.ts';
import { library as drizzle } from '../features/orm/drizzle-shelf.ts';
import { emptyDatabase, noPostgres as skip } from '../features/orm/empty-database.ts';
import { library as kysely } from '../features/orm/kysely-shelf.ts';
import { type Library, tables } from '../features/orm/shelf.ts';

const through = (library: Library) => async (t: Writer, id: string) => {
	const shelf = library.shelf(t);
	await shelf.addAuthor(id, 'Ada');
	await shelf.addBook({ id, name: 'Notes', authorId: id, price: '1' });
	await shelf.count(id, 'sold');
};

const ways = {
	sql: async (t: Writer, id: string) => {
		await t.run`insert into authors (id, name) values (${id}, 'Ada')`;
		await t.run`insert into books (id, name, author_id, price) values (${id}, 'Notes', ${id}, 1)`;
		await t.run`update authors set sold = sold + 1 where id = ${id}`;
	},
	drizzle: through(drizzle),
	kysely: through(kysely),
};

type Way = keyof typeof ways;

const input = z.object({ way: z.enum(['sql', 'drizzle', 'kysely']), id: z.string() });
const Writes = contract('writes', { version: 1, commands: { write: { input } } });
// Commands that share a commit have one `now()`, by which the test counts commits.
const writtenIn = 'alter table books add column written_in timestamptz not null default now()';
const migrations = [
	{ name: '0001-books', sql: tables.postgres },
	{ name: '0002-written-in', sql: writtenIn },
];
const writes = service(
	Writes,
	{ migrations, database: { dialect: 'postgres', sharedNow: true } },
	({ tx }) => ({
		commands: { write: ({ way, id }) => tx((t) => ways[way](t, id)) },
	}),
);

const COMMANDS = 64;

test('a command with three writes', { skip }, async (t) => {
	await using database = await emptyDatabase();
	using proxy = await openPostgresProxy(database.url);
	await using directory = await mkdtempDisposable(join(tmpdir(), 'counts-'));
	const databases = postgres({ url: proxy.url, layout: 'schema' });
	await using fleet = await run(app('counted', [writes]), {
		dataDir: directory.path,
		databases,
		logLevel: 'error',
	});
	const write = (way: Way, id: string) => fleet.client(Writes).write({ way, id });

	/** The median, because background work adds round trips to a few commands. */
	async function roundTrips(way: Way): Promise<number> {
		const counts: number[] = [];
		while (counts.length < 31) {
			const before = proxy.traffic().roundTrips;
			await write(way, `${way}-alone-${counts.length}`);
			counts.push(proxy.traffic().roundTrips - before);
		}
		return counts.sort((a, b) => a - b)[15] as number;
	}

	const plain = await roundTrips('sql');
	for (const way of ['drizzle', 'kysely'] as const) {
		await t.test(`takes no more round trips through ${way} than in plain SQL`, async (t) => {
			const measured = await roundTrips(way);
			t.diagnostic(`${measured} round trips, ${plain} in plain SQL`);
			assert.ok(measured <= plain);
		});

		await t.test(`shares its commit through ${way}`, async (t) => {
			await Promise.all(
				Array.from({ length: COMMANDS }, (_, at) => write(way, `${way}-crowd-${at}`)),
			);
			const commits = `select distinct written_in::text from books where id like '${way}-crowd-%'`;
			const { rows } = await database.outside.query(commits);
			t.diagnostic(`${rows.length} commits for ${COMMANDS} commands`);
			assert.ok(rows.length <= COMMANDS / 2);
		});
	}
});
