import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { migrate } from '../../database/migrations/migrate.ts';
import { nodeHost } from '../../node/node-host.ts';
import { Notes } from '../event-streaming/testing-notes.ts';
import { GenerationStore } from './generation-store.ts';
import type { Generation } from './generations.ts';
import { marksMigration, projectionsMigration } from './migration.ts';
import { projection } from './projection.ts';

const lines = projection('lines', {
	version: 1,
	tables: { all: { columns: 'line text not null' } },
	from: { notes: Notes },
	on: { notes: { written: () => {} } },
});

test('a writer that knows an old state neither moves a generation nor makes the projection go back', async () => {
	await using opened = new AsyncDisposableStack();
	const { path: directory } = opened.use(await mkdtempDisposable(join(tmpdir(), 'projections-')));
	const { databases, clock } = nodeHost();
	const database = await databases.open('notes', { directory });
	opened.defer(() => database.close());
	await migrate(
		database,
		{ platform: [projectionsMigration, marksMigration], service: [] },
		nodeHost(),
	);
	const store = new GenerationStore(database, clock);
	const newest = async () => (await store.list()).at(-1) ?? assert.fail();
	const advance = (generation: Generation, notes: number) =>
		store.advance(
			generation,
			{ cursors: { notes }, marks: {}, positionsRead: notes },
			async () => {},
		);
	await store.open([lines]);
	const first = await newest();
	assert.ok((await advance(first, 2)) && (await store.switchTo(first)));
	assert.ok(!(await advance(first, 1)), 'its cursor has moved');
	const live = await newest();

	await store.rebuild(lines);
	const next = await newest();
	await advance(await newest(), 1);
	assert.ok(!(await store.switchTo(next)), 'the live generation is ahead');
	await advance(await newest(), 2);
	assert.ok(await store.switchTo(next));
	assert.ok(!(await advance(live, 3)) && !(await store.switchTo(live)), 'it is retired');
});
