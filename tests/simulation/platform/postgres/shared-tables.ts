// A part of postgres.test.ts, whose PGlite it reuses.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source text
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { backUp } from '@flotilla/server/backup';
import { type SimulateOptions, simulate } from '@flotilla/simulator';
import { openPlaces } from '../../../faults/backup/testing-places.ts';
import shop, { Orders, Users } from '../../../features/databases/shared/app.ts';
import { fill, unlessFull } from '../../../features/databases/shared/testing-shop.ts';
import { edited } from '../../edited.ts';

const app = import.meta.resolve('../../../features/databases/shared/app.ts');

const places = openPlaces();
after(() => places.disposeAsync());

/** `place` looks at the user before its transaction. Only `close`, of the other service, can make that wrong. */
const [BEGIN, LOOK] = [
	'await environment.tx(async (t) => {',
	't.first(Id)`select id from users where id = ${id} and not is_closed`',
];
const racing = edited(app, [
	[`const user = await ${LOOK};`, ''],
	[BEGIN, `const user = await environment.read((t) => ${LOOK}); ${BEGIN}`],
]);

const closeWhileOrdering = (options: SimulateOptions) =>
	simulate(app, { forMs: 4_000, ...options }, async (world) => {
		world.always('a closed user has no orders', 'users', (rows) =>
			assert.deepEqual(
				rows`select users.id from users join orders on user_id = users.id where is_closed`,
				[],
			),
		);
		world.eventually('each order has its notice', () =>
			assert.deepEqual(
				world.rows(
					'orders',
				)`select id from users where notices <> (select count(*) from orders where user_id = users.id)`,
				[],
			),
		);
		const [users, orders] = [world.client(Users), world.client(Orders)];
		for (let round = 0; round < 4; round++) {
			const keyed = { idempotencyKey: `round ${round}` };
			const user = await world.retry(() => users.open(undefined, keyed));
			await Promise.all([
				world.retry(() => orders.try.place({ userId: user.id }, keyed)),
				world.retry(() => users.try.close(user, keyed)),
			]);
		}
	});

const search = (options: Partial<SimulateOptions>) =>
	simulate(app, { seed: 1, oracles: 'search', ...options }, (world) =>
		world.runWorkload({ calls: 12 }),
	);

test('two services on the same tables keep their invariant under faults, and a seed repeats', {
	skip: unlessFull,
}, async () => {
	const hashes = [];
	for (const seed of [1, 2, 3, 4, 5, 6, 1]) {
		const { failures, traceHash } = await closeWhileOrdering({ seed });
		assert.deepEqual(failures, [], `seed ${seed}`);
		hashes.push(traceHash);
	}
	assert.equal(hashes.at(-1), hashes[0]);
});

test('a check of one service sees the commit of the other that breaks it', async () => {
	const { failures } = await closeWhileOrdering({ seed: 1, replacements: racing });
	assert.equal(failures[0]?.name, 'a closed user has no orders');
});

test('the oracles judge a race between two services', async () => {
	const links = [{ to: ['input', 'id'], call: 1, from: ['id'] }];
	const oracles = {
		setup: [{ id: 1, operation: 'users.open', idempotencyKey: 'open' }],
		requests: [
			{
				id: 2,
				operation: 'orders.place',
				input: { userId: 1 },
				idempotencyKey: 'place',
				links: links.map((link) => ({ ...link, to: ['input', 'userId'] })),
			},
			{ id: 3, operation: 'users.close', input: { id: 1 }, idempotencyKey: 'close', links },
		],
		probes: [],
	};
	const [failure] = (await search({ replacements: racing, oracles })).failures;
	assert.equal(failure?.name, 'race in orders@1/place');
	assert.match(failure.message, /users@1\/close/);
});

test('a search finds that race by itself, and none in the correct app', {
	skip: unlessFull,
}, async () => {
	const { failures, oracles } = await search({});
	assert.deepEqual([failures, oracles?.counterexample, oracles?.unchecked], [[], undefined, []]);
	assert.notEqual((await search({ replacements: racing })).oracles?.counterexample, undefined);
});

test('a run starts from a backup of shared tables', { skip: unlessFull }, async () => {
	const [place, from] = [places.embedded(), places.newPath()];
	await fill(place);
	await backUp(shop, from, place);
	const { failures } = await simulate(app, { seed: 1, from, faults: 'none' }, async (world) => {
		await world.client(Orders).place({ userId: 1 });
		assert.equal((await world.client(Users).get({ id: 1 })).orders, 13);
	});
	assert.deepEqual(failures, []);
});
