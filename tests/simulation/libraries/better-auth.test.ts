import assert from 'node:assert/strict';
import { test } from 'node:test';
import { authCommands } from '@flotilla/better-auth/contract';
import { simulate, type World } from '@flotilla/simulator';
import { Identity, origin } from '../../features/better-auth/app.ts';

const app = import.meta.resolve('../../features/better-auth/app.ts');
const seeds = process.env.FLOTILLA_FULL ? 30 : 2;

async function signUps(world: World): Promise<void> {
	world.always(
		'a user has one account',
		'identity',
		'select id from auth_user u where (select count(*) from auth_account where user_id = u.id) <> 1',
	);
	world.eventually('exactly the users are welcomed', () => {
		const users = world.rows('identity')`select id, email from auth_user order by id`;
		assert.ok(users.length > 0);
		assert.deepEqual(world.rows('desk')`select id, email from welcomed order by id`, users);
	});
	await world.times(3, async (number) => {
		for (const name of ['ada', 'bob', 'cy']) {
			await world.sleep(world.random.next() * 3_000);
			await world.retry(() =>
				world.client(Identity).authRequest({
					method: 'POST',
					url: `${origin}/api/auth/sign-up/email`,
					address: `192.0.2.${number}`,
					headers: [{ name: 'content-type', value: 'application/json' }],
					body: JSON.stringify({ name, email: `${name}@example.com`, password: 'a long password' }),
				}),
			);
		}
	});
}

test('under faults a sign-up and its event commit together, and a seed repeats', async () => {
	for (let seed = 1; seed <= seeds; seed++) {
		const options = { seed, forMs: 8_000 };
		const { failures, traceHash } = await simulate(app, options, signUps);
		assert.deepEqual(failures, []);
		if (seed === 1) assert.equal((await simulate(app, options, signUps)).traceHash, traceHash);
	}
});

test('a generated workload finds nothing in the commands of Better Auth', async () => {
	const include = Object.keys(authCommands).map((name) => `identity.${name}`);
	for (let seed = 1; seed <= seeds; seed++) {
		const { failures } = await simulate(app, { seed, forMs: 5_000 }, async (world) => {
			await world.runWorkload({ include });
		});
		assert.deepEqual(failures, []);
	}
});
