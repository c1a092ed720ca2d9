import assert from 'node:assert/strict';
import { postgres } from '@flotilla/postgres';
import { type App, app, contract, service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { z } from 'zod';
import { testOnPostgres } from '../../faults/crash/on-postgres.ts';
import { Replay } from './testing-replay.ts';
import { testSagaControl } from './testing-saga-control.ts';

// https://github.com/Effect-TS/effect/issues/7015: a durable sleep with a fraction of a millisecond could not be stored.
testOnPostgres('a saga waits for fractions of a millisecond', ['naps'], async (database) => {
	const Naps = contract('naps', { version: 1, commands: { nap: { timeoutMs: 60_000 } } });
	const naps = service(Naps, { migrations: [] }, ({ saga }) => ({
		commands: {
			nap: () =>
				saga(async (s) => {
					await s.sleep('pause', 200.7);
					await s.wait('alarm', z.null(), { timeoutMs: 200.7 });
				}),
		},
	}));
	await using replay = new Replay();
	const fleet = await replay.start(app('naps', [naps]), 'data', {
		databases: postgres({ ...database, layout: 'schema' }),
		host: { ...nodeHost(), logs: replay.sink },
	});
	await fleet.client(Naps).nap();
	assert.deepEqual(replay.logged('a saga could not be recorded'), []);
});

testOnPostgres('sagas on two instances', ['flows', 'ledger'], async (database, t) => {
	await using replay = new Replay();
	const host = { ...nodeHost(), logs: replay.sink };
	const start = (app: App, name: string) =>
		replay.start(app, name, { databases: postgres({ ...database, layout: 'schema' }), host });
	await testSagaControl(t, async (app) => [await start(app, 'a'), await start(app, 'b')]);
	assert.deepEqual(replay.logged('a saga could not be recorded'), []);
});
