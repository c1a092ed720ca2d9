import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { app, contract, service } from 'flotilla';
import { locks } from 'flotilla/locks';
import { run } from 'flotilla/run';
import { openPostgresProxy } from '../../packages/engines/postgres/src/testing-proxy.ts';
import { emptyDatabase, noPostgres as skip } from '../features/orm/empty-database.ts';

const Keeper = contract('keeper', { version: 1, commands: { hold: { idempotent: true } } });
const keeper = service(Keeper, { migrations: [], uses: [locks] }, ({ lock }) => ({
	commands: { hold: async () => (await lock('a')).release() },
}));

test('taking and releasing a free lock costs 2 round trips and 7 statements', {
	skip,
}, async () => {
	await using database = await emptyDatabase();
	using proxy = await openPostgresProxy(database.url);
	await using directory = await mkdtempDisposable(join(tmpdir(), 'counts-'));
	await using fleet = await run(app('counted', [keeper]), {
		dataDir: directory.path,
		databases: postgres({ url: proxy.url, layout: 'schema' }),
		logLevel: 'error',
	});
	const roundTrips: number[] = [];
	const statements: number[] = [];
	while (roundTrips.length < 31) {
		const before = proxy.traffic();
		await fleet.client(Keeper).hold();
		roundTrips.push(proxy.traffic().roundTrips - before.roundTrips);
		statements.push(proxy.traffic().statements - before.statements);
	}
	// The medians, because background work adds to a few.
	const medians = [roundTrips, statements].map((counts) => counts.toSorted((a, b) => a - b)[15]);
	assert.deepEqual(medians, [2, 7]);
});
