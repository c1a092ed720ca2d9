import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { postgres } from '@flotilla/postgres';
import { app, type Client, contract, service } from 'flotilla';
import { counter, crdts } from 'flotilla/crdt';
import { type Fleet, type RunOptions, run } from 'flotilla/run';
import { z } from 'zod';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const Blog = contract('blog', {
	version: 1,
	commands: { like: { idempotent: true }, leaveLease: {} },
	queries: { likes: { output: z.int() } },
});
const blog = service(Blog, { migrations: [], uses: [crdts] }, ({ crdt, tx }) => {
	const likes = crdt('likes', counter);
	return {
		commands: {
			like: () => likes.add(1),
			// Leaves the database as a crashed process does.
			leaveLease: () =>
				tx(async (t) => {
					await t.run`update flotilla_leases set holder = 'crashed' where name = 'crdts/blog'`;
				}),
		},
		queries: { likes: () => likes.get() },
	};
});

const connected: Partial<RunOptions> = {
	transport: { listen: { host: '127.0.0.1', port: 0 }, token: 'the token of this test' },
};
const rejection = { code: 'FLOTILLA_CONFIGURATION', message: /CRDTs would never meet/ };

/** Runs a scenario whose processes share a database server, each with its own data directory. */
async function onOneServer(
	scenario: (start: (options?: Partial<RunOptions>) => Promise<Fleet>) => Promise<void>,
): Promise<void> {
	await using opened = new AsyncDisposableStack();
	const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'blogs-')));
	const prefix = `b${randomUUID().slice(0, 8)}_`;
	await scenario(async (options) =>
		opened.use(
			await run(app('site', [blog]), {
				dataDir: join(path, randomUUID(), 'site'),
				logLevel: 'error',
				databases: postgres({ url, layout: 'schema', prefix }),
				...options,
			}),
		),
	);
}

test('no process starts beside one whose CRDTs have no transport', { skip }, () =>
	onOneServer(async (start) => {
		const first = await start();
		await Promise.all([start(), start(connected)].map((one) => assert.rejects(one, rejection)));
		await first.close();
		await start();
	}),
);

test('processes with a transport count together, and one without cannot join', { skip }, () =>
	onOneServer(async (start) => {
		const clients: Client<typeof Blog>[] = [];
		for (const _ of [1, 2]) clients.push((await start(connected)).client(Blog));
		for (const client of clients) await client.like();
		await assert.rejects(start(), rejection);
		for (const client of clients) while ((await client.likes()) !== 2) await setImmediate();
	}),
);

test('a process takes the place of one that has crashed', { skip }, () =>
	onOneServer(async (start) => {
		const first = await start();
		await first.client(Blog).leaveLease();
		await first.close();
		const second = (await start()).client(Blog);
		await second.like();
		assert.equal(await second.likes(), 1);
	}),
);
