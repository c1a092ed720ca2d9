import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { gateway } from '@flotilla/gateway';
import { contract, service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { z } from 'zod';
import { Replay } from './testing-replay.ts';
import { Reader, Stories, storiesApp } from './testing-stories.ts';
import { testStreams } from './testing-streams.ts';

const inRealTime = (replay: Replay) => ({ host: { ...nodeHost(), logs: replay.sink } });

test('streams, declared signals and skipped time on SQLite', async (t) => {
	await using replay = new Replay();
	await testStreams(t, async (app) => [await replay.start(app, 'data', inRealTime(replay))]);
});

test('a client of the gateway resumes with Last-Event-ID', async () => {
	await using replay = new Replay();
	const { app } = storiesApp(async (s) => {
		for (const word of ['one', 'two']) await s.step('tell', ({ write }) => write(word));
	});
	const fleet = await replay.start(app, 'data', inRealTime(replay));
	await using server = await gateway(fleet, { port: 0 });
	await fleet.client(Stories).start({ id: 'one' });
	const read = async (headers = {}) =>
		(await fetch(`${server.url}/v1/stories/one`, { headers })).text();
	const [, id] = /^id: (\d.*)$/m.exec(await read()) ?? [];
	const rest = await read({ 'last-event-id': id });
	assert.match(rest, /"reset":false,"pieces":\["two"\],"state":"completed"/);
	assert.match(await (await fetch(`${server.url}/v1/stories/two`)).text(), /"status":404/);
	assert.doesNotMatch(rest, /"one"/);
});

test('a step cannot write if its command declares no pieces', async () => {
	await using replay = new Replay();
	const { app } = storiesApp((s) => s.step('tell', ({ write }) => write('a')));
	const fleet = await replay.start(app, 'data', inRealTime(replay));
	await assert.rejects(fleet.client(Stories).silent({ round: 1 }), {
		code: 'FLOTILLA_SAGA_FAILED',
		message: /declares no `pieces`/,
	});
});

test('a stream is deleted with its saga', async () => {
	await using replay = new Replay();
	const { app } = storiesApp((s) => s.step('tell', ({ write }) => write('a')));
	const fleet = await replay.start(app, 'data', { limits: { sagaRetentionMs: 60_000 } });
	await replay.settled(fleet.client(Stories).start({ id: 'one' }));
	await replay.settled(new Reader().read(fleet.client(Stories)));
	const [path] = globSync(join(replay.directory, '**/stories*.{db,sqlite}'));
	using file = new DatabaseSync(path as string, { readOnly: true });
	const count = () => file.prepare('select 1 from flotilla_saga_pieces').all().length;
	assert.equal(count(), 1);
	await replay.until(() => count() === 0, 1_000);
});

test('a service rejects a malformed signal of its contract', () => {
	const data = z.object({ id: z.int() });
	for (const [signals, message] of [
		[{ go: data }, /such as `{ data: schema }`/],
		[{ go: { data, key: 'id' } }, /required string field/],
		[{ go: { date: data } }, /unknown key 'date'/],
		[{ 'go on': {} }, /its name/],
	] as const) {
		const Broken = contract('a', { version: 1, signals: signals as never });
		assert.throws(() => service(Broken, () => ({})), { message });
	}
});
