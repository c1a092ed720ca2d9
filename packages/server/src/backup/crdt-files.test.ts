import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { crdts, set } from 'flotilla/crdt';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { backUp } from './back-up.ts';
import { restore } from './restore.ts';

const Tags = contract('tags', {
	version: 1,
	commands: { add: { input: z.object({ tag: z.string() }), idempotent: true } },
	queries: { list: { output: z.array(z.string()) } },
});
const board = app('board', [
	service(Tags, { migrations: [], uses: [crdts] }, ({ crdt }) => {
		const tags = crdt('tags', set);
		return { commands: { add: ({ tag }) => tags.add(tag) }, queries: { list: () => tags.get() } };
	}),
]);

test('the values of a CRDT survive a backup, also those that look like the end of a line', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'crdt-backup-'));
	const place = (name: string) =>
		({ dataDir: join(directory.path, name), logLevel: 'error' }) as const;
	const tags = ['\n', '\r', '\u0085', '\u2028', '\u2029'].map((end) => `a${end}b`).concat('last');
	{
		await using fleet = await run(board, place('source'));
		for (const tag of tags) await fleet.client(Tags).add({ tag });
	}
	const file = join(directory.path, 'board.snapshot');
	await backUp(board, file, place('source'));
	await restore(board, file, place('target'));
	await using fleet = await run(board, place('target'));
	assert.deepEqual(await fleet.client(Tags).list(), tags);
});
