import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { projection } from 'flotilla/projections';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

const Door = contract('door', {
	version: 1,
	commands: { ring: {} },
	events: { rung: { data: z.object({ by: z.string() }), key: 'by' } },
});

test('an operator rebuilds a projection, and sees why a rebuild has failed', async () => {
	let isBroken = false;
	const rung = () => assert.ok(!isBroken, 'the bell is broken');
	const visits = projection('visits', {
		version: 3,
		tables: {},
		from: { door: Door },
		on: { door: { rung } },
	});
	const door = service(Door, { migrations: [], projections: [visits] }, ({ tx }) => ({
		commands: { ring: () => tx((t) => t.emit.rung({ by: 'ada' })) },
	}));
	await inDirectory({}, async (directory) => {
		const dataDir = join(directory, '.flotilla/house');
		await using fleet = await run(app('house', [door]), { dataDir, logLevel: 'error' });
		await fleet.client(Door).ring();
		const done = await flotilla(directory, 'events', 'rebuild', 'visits');
		assert.equal(done.code, 0);
		assert.match(done.stdout, /door\/visits: rebuilt\n$/);

		isBroken = true;
		assert.equal((await flotilla(directory, 'events', 'rebuild', 'door/visits')).code, 1);
		const { stdout } = await flotilla(directory, 'events', 'projections');
		assert.match(stdout, /^door\/visits +3 +live +up to date$/m);
		assert.match(stdout, /^door\/visits +3 +building +failed: door@1\/rung at position 1: /m);

		const unknown = await flotilla(directory, 'events', 'rebuild', 'guests');
		assert.equal(unknown.code, 2);
		assert.match(unknown.stderr, /No service here has a projection 'guests'/);
	});
});
