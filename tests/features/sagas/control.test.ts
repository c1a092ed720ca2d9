import { test } from 'node:test';
import { nodeHost } from 'flotilla/engine';
import { Replay } from './testing-replay.ts';
import { testSagaControl } from './testing-saga-control.ts';

test('sagas on SQLite', async (t) => {
	await using replay = new Replay();
	const host = { ...nodeHost(), logs: replay.sink };
	await testSagaControl(t, async (app) => [await replay.start(app, 'data', { host })]);
});
