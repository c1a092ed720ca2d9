// Model-written bugs, each beside correct code that looks alike.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { type Calls, namesOf } from '../../scenarios.ts';
import { Office, Tests } from './app.ts';

const app = import.meta.resolve('./app.ts');

async function found(
	calls: Calls,
	edits: readonly Edit[] = [],
	more: Partial<SimulateOptions> = {},
): Promise<readonly string[]> {
	const replacements = edited(app, edits);
	const options = { seed: 1, faults: 'none', instances: 1, warnings: true, replacements } as const;
	const report = await simulate(app, { ...options, ...more }, async (world) => {
		await calls(world);
		await world.sleep(3_000);
	});
	return namesOf(report);
}

async function finishTest(world: World): Promise<{ id: string }> {
	const ordered = await world.client(Tests).order({ sample: 's-1' });
	await world.sleep(1_000);
	await world.client(Tests).finish(ordered);
	await world.sleep(200);
	return ordered;
}

function workloadOf(...names: readonly string[]): Calls {
	const all = ['tests.order', 'tests.finish', 'office.post'];
	const exclude = all.filter((name) => !names.includes(name));
	return (world) => world.runWorkload({ calls: 3, exclude });
}

test('a subscriber must not add its row again with `insert … select`', async () => {
	const finishingTwice: Calls = async (world) =>
		world.client(Tests).finish(await finishTest(world));
	assert.deepEqual(await found(finishingTwice), []);
	for (const end of ['', ' returning charges.test_id']) {
		const edits: readonly Edit[] = [
			['if (known) return;', ''],
			["'test'`", `'test'${end}\``],
		];
		assert.deepEqual(await found(finishingTwice, edits), [
			'tests@1/finish counts the same change twice',
		]);
	}
});

test('a projection must not rely on the order between services, whichever has the first handler', async () => {
	const updating: Edit = [
		`insert into \${tables.lines} values (\${id}, true) on conflict (id) do update set is_charged = true`,
		`update \${tables.lines} set is_charged = true where id = \${id}`,
	];
	const calls: Calls = (world) => finishTest(world).then(() => workloadOf('tests.order')(world));
	const officeFirst: Edit = ['office: Office },\n\ton: {', 'office: Office }, on: { office: {},'];
	for (const edits of [[updating], [updating, officeFirst]])
		assert.deepEqual(await found(calls, edits), ['the projection overview equals its rebuild']);
	assert.deepEqual(await found(calls), []);
});

test('each request of a retry needs its key, except one for an access token, or after a lookup', async () => {
	const retried: Calls = async (world) => {
		world.double('https://post.example', () => world.sleep(500).then(() => Response.json({})));
		const posting = world.retry(() =>
			world.client(Office).post(undefined, { idempotencyKey: 'a' }),
		);
		await world.sleep(900);
		world.faults.crash('office-1');
		world.faults.restart('office-1');
		await posting;
	};
	const keyInFirst: readonly Edit[] = [
		["'POST', headers }", "'POST' }"],
		["oauth/token', { method: 'POST', body: GRANT", "labels', { headers, method: 'POST'"],
	];
	const secondKey = (key: string): readonly Edit[] => [
		...keyInFirst,
		['labels', 'letters'],
		["{ method: 'POST' }", `{ method: 'POST', headers: { 'idempotency-key': ${key} } }`],
	];
	const afterGet = (path: string): readonly Edit[] => [
		["'POST', headers }", "'POST' }"],
		["oauth/token', { method: 'POST', body: GRANT })", `${path}')`],
	];
	const bugs: readonly (readonly Edit[])[] = [
		keyInFirst,
		[...keyInFirst, ['labels', 'letters']],
		[['grant_type=', 'type=']],
		afterGet('prices'),
		afterGet('letters/prices'),
		afterGet('letters-of-credit'),
	];
	for (const edits of bugs)
		assert.deepEqual(await found(retried, edits), ['office@1/post repeats a request'], `${edits}`);
	assert.deepEqual(await found(retried, [['oauth/token', 'anmeldung']]), []);
	for (const path of ['letters?reference=7', 'letters/7'])
		assert.deepEqual(await found(retried, afterGet(path)), [], path);
	assert.deepEqual(await found(retried, secondKey('commandId + 2')), []);
	assert.deepEqual(await found(retried), []);
});

test('a migration that is not portable ends the run at once', async () => {
	const replacements = edited(app, [['sample text', 'sample varchar']]);
	const options = { seed: 1, faults: 'none', replacements } as const;
	const { failures, virtualMs } = await simulate(app, options, async () => {});
	assert.match(failures[0]?.message ?? '', /'varchar' is not portable/);
	assert.ok(virtualMs < 1_000, `${virtualMs} ms`);
});
