import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { library as drizzle } from '../../features/orm/drizzle-shelf.ts';
import { emptyDatabase, noPostgres as skip } from '../../features/orm/empty-database.ts';
import { library as kysely } from '../../features/orm/kysely-shelf.ts';
import { tables } from '../../features/orm/shelf.ts';
import { bytesPerRequest } from './bytes-per-request.ts';

const Authors = contract('authors', {
	version: 1,
	commands: { add: { input: z.object({ id: z.string() }) } },
});
const options = {
	migrations: [{ name: '0001-books', sql: tables.postgres }],
	database: { dialect: 'postgres' },
} as const;

for (const [name, library] of Object.entries({ Drizzle: drizzle, Kysely: kysely })) {
	test(`a write through ${name} promotes under 1,500 bytes`, { skip }, async (t) => {
		const authors = service(Authors, options, ({ tx }) => ({
			commands: {
				add: ({ id }) => tx(async (t) => void (await library.shelf(t).addAuthor(id, 'Ada'))),
			},
		}));
		await using database = await emptyDatabase();
		await using directory = await mkdtempDisposable(join(tmpdir(), 'allocation-'));
		await using fleet = await run(app('library', [authors]), {
			dataDir: directory.path,
			databases: postgres({ url: database.url, layout: 'schema' }),
			logLevel: 'error',
		});
		const client = fleet.client(Authors);
		let count = 0;
		const load = { inFlight: 16, warmUp: 1_000, count: 2_000 };
		const bytes = await bytesPerRequest(() => client.add({ id: `${count++}` }), load);
		t.diagnostic(JSON.stringify(bytes));
		assert.ok(bytes.promoted < 1_500, `${bytes.promoted} bytes of each reach the old generation`);
	});
}
