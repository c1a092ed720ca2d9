import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../../../contract/contract.ts';
import { run } from '../../../run/run.ts';
import { app } from '../../../service/app.ts';
import { service } from '../../../service/service.ts';

test('one subscriber gets the validated value, and none sees the changes of others or of an earlier attempt', async () => {
	let validations = 0;
	const data = z
		.object({ id: z.string(), tags: z.array(z.string()), more: z.unknown() })
		.refine(() => ++validations > 0);
	const Posts = contract('posts', {
		version: 1,
		commands: { post: {} },
		events: { posted: { data, key: 'id' } },
	});
	const posts = service(Posts, { migrations: [] }, ({ tx }) => ({
		commands: {
			post: () =>
				tx((t) => {
					const given = { id: 'a', tags: ['x'], more: ['y'] };
					t.emit.posted(given);
					for (const list of [given.tags, given.more]) list.push('emitter');
				}),
		},
	}));
	const seen: string[] = [];
	let done = Promise.withResolvers<void>();
	const readerOf = (name: string) =>
		service(contract(name, { version: 1 }), { needs: { posts: Posts }, migrations: [] }, () => {
			let attempts = 0;
			const handler = (event: z.infer<typeof data>): void => {
				if (seen.push(JSON.stringify(event)) === 4) done.resolve();
				event.tags.push(name);
				if (++attempts % 2 === 1) throw new Error('The first attempt fails.');
			};
			return { on: { posts: { posted: { handler, retry: { initialDelayMs: 1 } } } } };
		});
	await using directory = await mkdtempDisposable(join(tmpdir(), 'posts-'));
	const blog = app('blog', [posts, readerOf('one'), readerOf('two')]);
	await using fleet = await run(blog, { dataDir: directory.path, logLevel: 'error' });
	// Retries do not keep a process alive.
	using _alive = setInterval(() => {}, 1_000);
	// After a start, subscribers read from the database until they have caught up.
	for (const _ of ['catching up', 'live']) {
		[validations, seen.length, done] = [0, 0, Promise.withResolvers()];
		await fleet.client(Posts).post();
		await done.promise;
		assert.deepEqual(seen, Array(4).fill('{"id":"a","tags":["x"],"more":["y"]}'));
	}
	assert.equal(validations, 1 + 3);
});
