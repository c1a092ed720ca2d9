import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { type FlotillaError, liveClient } from 'flotilla/client';
import { liveClientOn, web } from 'flotilla/internal/client';
import { openTasks, Tasks } from './testing-tasks.ts';

const server = await openTasks();
after(() => server[Symbol.asyncDispose]());
const { baseUrl } = server;

test('a loop gets each event once and in order, across a restart of the gateway', async () => {
	const add = (title: string) => server.as('ada.restart', (tasks) => tasks.add({ title }));
	await add('a');
	const refused = Promise.withResolvers<void>();
	const onRetry = (error: unknown) => {
		if ((error as FlotillaError).code === 'FLOTILLA_CONNECTION_LOST') refused.resolve();
	};
	const titles: string[] = [];
	let restarted: Promise<void> | undefined;
	const tasks = liveClient(Tasks, { baseUrl, token: () => 'ada.restart' });
	for await (const { data } of tasks.changes({}, { onRetry })) {
		if (titles.push(data.title) === 3) break;
		restarted ??= server.restart(async () => [
			await add('b'),
			await add('c'),
			await refused.promise,
		]);
	}
	await restarted;
	assert.deepEqual(titles, ['a', 'b', 'c']);
});

test('a loop ends with its stream or its signal, and throws what a retry cannot mend', async () => {
	const tasks = liveClient(Tasks, { baseUrl, token: () => 'ada.ends' });
	assert.deepEqual(Object.keys(tasks), ['changes', 'watch']);
	assert.deepEqual(await Array.fromAsync(tasks.watch({ id: 'short' })), ['short1', 'short2']);
	const leaving = new AbortController();
	for await (const value of tasks.watch({ id: 'a' }, { signal: leaving.signal })) {
		assert.equal(value, 'a1');
		leaving.abort();
	}
	const failsWith = (values: AsyncIterable<unknown>, code: string) =>
		assert.rejects(Array.fromAsync(values), { code });
	await failsWith(tasks.watch({ id: 'missing' }), 'notFound');
	await failsWith(tasks.watch({ id: '..' }), 'FLOTILLA_INPUT_INVALID');
	await failsWith(tasks.changes({ token: 'nonsense' }), 'FLOTILLA_POSITION_INVALID');
	await failsWith(liveClient(Tasks, { baseUrl }).changes({}), 'FLOTILLA_UNAUTHENTICATED');
	assert.throws(() => liveClient(Tasks), /needs a baseUrl/);
});

test('the backoff grows to its limit, and only a connection that lasts resets it', async () => {
	const leaving = new AbortController();
	const waitsMs: number[] = [];
	let becomeStable = (): void => {};
	const runtime: typeof web = {
		...web,
		random: () => 1,
		setTimer(afterMs, fire) {
			if (afterMs === 10_000) becomeStable = fire;
			else if (waitsMs.push(afterMs) === 9) leaving.abort();
			else queueMicrotask(fire);
			return () => {};
		},
	};
	let connection = new AbortController();
	const tasks = liveClientOn(runtime, Tasks, {
		baseUrl,
		token: () => 'ada.backoff',
		fetch(url, init) {
			connection = new AbortController();
			return fetch(url, { ...init, signal: connection.signal });
		},
	});
	for await (const _ of tasks.watch({ id: 'a' }, { signal: leaving.signal })) {
		if (waitsMs.length === 7) becomeStable();
		connection.abort();
	}
	assert.deepEqual(waitsMs, [500, 1_000, 2_000, 4_000, 8_000, 15_000, 15_000, 500, 1_000]);
});
