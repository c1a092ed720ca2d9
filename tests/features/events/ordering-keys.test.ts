import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
import { Replay } from '../sagas/testing-replay.ts';

test('two spellings that the schema of an event makes one key stay in order', async () => {
	await using replay = new Replay();
	const Change = z.object({ email: z.string().toLowerCase(), plan: z.string() });
	const Users = contract('users', {
		version: 1,
		commands: { change: {} },
		events: { changed: { data: Change, key: 'email' } },
	});
	const users = service(Users, { migrations: [] }, ({ tx }) => ({
		commands: {
			change: () =>
				tx((t) => {
					t.emit.changed({ email: 'Ada@example.com', plan: 'trial' });
					t.emit.changed({ email: 'ada@example.com', plan: 'paid' });
				}),
		},
	}));
	const plans: string[] = [];
	const both = Promise.withResolvers<void>();
	let attempts = 0;
	const parts = { needs: { users: Users }, migrations: [] };
	const billing = service(contract('billing', { version: 1 }), parts, () => ({
		on: {
			users: {
				changed: ({ plan }) => {
					if (plan === 'trial' && ++attempts < 4) throw new Error('not yet');
					if (plans.push(plan) === 2) both.resolve();
				},
			},
		},
	}));
	const fleet = await replay.settled(replay.start(app('site', [users, billing])));
	await replay.settled(fleet.client(Users).change());
	await replay.settled(both.promise);
	assert.deepEqual(plans, ['trial', 'paid']);
});
