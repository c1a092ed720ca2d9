import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { aggregate } from 'flotilla/event-sourcing';
import { projection } from 'flotilla/projections';
import { run } from 'flotilla/run';
import { z } from 'zod';

const Note = z.object({ by: z.string() });
const base = { state: z.number(), initial: 0 };
const noting = { ...base, events: { noted: Note }, evolve: { noted: (sum: number) => sum + 1 } };
const [Book, Diary] = [aggregate('book', noting), aggregate('diary', noting)];

/** Appends a private event to a book and to a diary. */
async function notePrivately(dataDir: string): Promise<void> {
	const Notes = contract('notes', { version: 1, commands: { note: {} } });
	const notes = service(Notes, { migrations: [], aggregates: [Book, Diary] }, ({ tx }) => ({
		commands: {
			note: () =>
				tx(async (t) => {
					await Book.change(t, 'b', () => [{ noted: { by: 'ada' } }]);
					await Diary.change(t, 'd', () => [{ noted: { by: 'a secret' } }]);
				}),
		},
	}));
	await using fleet = await run(app('notes', [notes]), { dataDir, logLevel: 'error' });
	await fleet.client(Notes).note();
}

/** Publishes an event under a major version. Returns the authors in a projection, and the keys in a stream. */
async function publish(dataDir: string, version: number, by: string): Promise<string[]> {
	const Notes = contract('notes', {
		version,
		commands: { note: {} },
		queries: { viewed: { output: z.array(Note) }, streamed: { output: z.array(z.string()) } },
		events: { noted: { data: Note, key: 'by' } },
	});
	const derived = projection('notes', {
		version,
		tables: { all: { columns: 'author text' } },
		from: { notes: Notes },
		on: {
			notes: {
				noted: (note, { t, tables }) => t.run`insert into ${tables.all} values (${note.by})`,
			},
		},
	});
	const aggregates = [
		Book,
		aggregate('diary', { ...base, events: {}, evolve: {}, retired: ['noted'] }),
	];
	const notes = service(
		Notes,
		{ migrations: [], aggregates, projections: [derived] },
		({ tx, read, events }) => ({
			commands: {
				note: () => tx(async (t) => void (await Book.change(t, 'b', () => [{ noted: { by } }]))),
			},
			queries: {
				viewed: () =>
					read((t) => t.all(Note)`select author as "by" from ${derived.tables.all} order by 1`, {
						after: 'notes:latest',
					}),
				streamed: async () => {
					const keys: string[] = [];
					for await (const { key } of events({ from: 'start' })) {
						keys.push(key);
						if (key === by) break;
					}
					return keys;
				},
			},
		}),
	);
	await using fleet = await run(app('notes', [notes]), { dataDir, logLevel: 'error' });
	const client = fleet.client(Notes);
	await client.note();
	return [(await client.viewed()).map((note) => note.by).join(), (await client.streamed()).join()];
}

test('projections and streams keep their history through a new major version and its rollback', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'evolution-'));
	await publish(directory.path, 9, 'ada');
	assert.deepEqual(await publish(directory.path, 10, 'bea'), ['ada,bea', 'ada,bea']);
	assert.deepEqual(await publish(directory.path, 9, 'cyd'), ['ada,bea,cyd', 'ada,bea,cyd']);
});

test('a private event that joins the contract brings its history, and a retired namesake stays private', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'evolution-'));
	await notePrivately(directory.path);
	assert.deepEqual(await publish(directory.path, 1, 'bea'), ['ada,bea', 'ada,bea']);
});
