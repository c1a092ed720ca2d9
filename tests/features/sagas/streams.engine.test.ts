import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import type { App } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { byTenant } from 'flotilla/shards';
import { testOnPostgres } from '../../faults/crash/on-postgres.ts';
import { callerOf } from '../shards/testing-bank.ts';
import { Shards, withoutPostgres } from '../shards/testing-shards.ts';
import { Replay } from './testing-replay.ts';
import { Reader, Stories, storiesApp } from './testing-stories.ts';
import { testStreams } from './testing-streams.ts';

testOnPostgres(
	'streams, declared signals and skipped time on two instances',
	['stories'],
	async (database, t) => {
		await using replay = new Replay();
		const host = { ...nodeHost(), logs: replay.sink };
		const start = (app: App, name: string) =>
			replay.start(app, name, { databases: postgres({ ...database, layout: 'schema' }), host });
		await testStreams(t, async (app) => [await start(app, 'a'), await start(app, 'b')]);
	},
);

test('a stream moves to another shard with its tenant', { skip: withoutPostgres }, async () => {
	await using shards = new Shards(2);
	const { app, next } = storiesApp(
		async (s) => {
			await s.step('tell', ({ write }) => write('Before.'));
			await s.wait('stop');
			await s.step('tell', ({ write }) => write('After.'));
		},
		{ sharded: byTenant() },
	);
	const [fleet] = await shards.startAll(app);
	assert.ok(fleet);
	const client = fleet.client(Stories, callerOf('acme'));
	await client.start({ id: 'one' });
	const reader = await new Reader().read(client, ({ text }) => text !== '');
	const from = (await shards.shardOf('stories', 'acme')) as number;
	await shards.move(app, 'acme', 3 - from);
	next.act = (t) => t.signal('one', 'stop');
	await client.act();
	assert.equal((await reader.read(client)).text, 'Before.After.');
	assert.equal(
		(await shards.query('stories', from, 'select 1 from @.flotilla_saga_pieces')).length,
		0,
	);
});
