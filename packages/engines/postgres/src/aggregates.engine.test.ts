import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { aggregate } from 'flotilla/event-sourcing';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const Count = z.object({ count: z.int() });
const Tallies = contract('tallies', {
	version: 1,
	commands: { add: { input: z.object({ id: z.string() }), output: Count } },
});
const Tally = aggregate('tally', {
	state: Count,
	initial: { count: 0 },
	events: { added: z.object({}) },
	evolve: { added: ({ count }) => ({ count: count + 1 }) },
});
const tallies = service(Tallies, { migrations: [], aggregates: [Tally] }, ({ tx }) => ({
	commands: {
		add: ({ id }) => tx(async (t) => (await Tally.change(t, id, () => [{ added: {} }])).state),
	},
}));

test('after many new streams, a group takes no stream of another process or member for new', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const prefix = `streams_${randomUUID().slice(0, 8)}_`;
	const admin = opened.adopt(connect(url, { max: 1, onnotice: () => {} }), (one) => one.end());
	opened.defer(async () => void (await admin.unsafe(`drop schema ${prefix}tallies cascade`)));
	const start = async () => {
		const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), 'streams-')));
		const databases = postgres({ url, prefix, layout: 'schema' });
		const fleet = opened.use(
			await run(app('tallies', [tallies]), { dataDir, databases, logLevel: 'error' }),
		);
		const add = async (id: string) => (await fleet.client(Tallies).add({ id })).count;
		return (...ids: readonly string[]) => Promise.all(ids.map(add));
	};
	const [add, addElsewhere] = [await start(), await start()];
	await addElsewhere('old');
	await add(...Array.from({ length: 200 }, (_, index) => `new ${index}`));
	const counts = await add('first', 'twice', 'old', 'twice', 'last');
	assert.deepEqual([counts[0], counts[2], counts[4]], [1, 2, 1]);
	assert.deepEqual([counts[1], counts[3]].sort(), [1, 2]);
});
