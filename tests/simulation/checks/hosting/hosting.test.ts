// Model-written bugs, and correct code that must get no warning.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { namesOf } from '../../scenarios.ts';
import { Hosting } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const id = 'vm-1';
const clientOf = (world: World) => world.client(Hosting).try;
type Calls = (hosting: ReturnType<typeof clientOf>, world: World) => Promise<unknown>;

async function namesAfter(calls: Calls, edits: readonly Edit[]): Promise<string[]> {
	const options = { ...quiet, warnings: true, replacements: edited(app, edits) };
	return namesOf(
		await simulate(app, options, async (world) => void (await calls(clientOf(world), world))),
	);
}

describe('a step that writes another column before the state', () => {
	const guard = "if ((await find(t, id)).state !== 'new') return;";
	const removedEarly: Calls = (hosting, world) =>
		Promise.all([hosting.create({ id }), world.sleep(500).then(() => hosting.remove({ id }))]);

	test('still overwrites that state', async () => {
		assert.deepEqual(await namesAfter(removedEarly, []), []);
		assert.deepEqual(await namesAfter(removedEarly, [[guard, '']]), [
			"suspected race in hosting@1/create in step 'boot'",
		]);
	});

	const checks = {
		'its condition': `if (!(await t.run\`update machines set image = '' where id = \${id} and state = 'new'\`).changes) return;`,
		'its result': `if ((await t.one(Machine)\`update machines set image = '' where id = \${id} returning *\`).state !== 'new') return;`,
	};
	for (const [name, check] of Object.entries(checks)) {
		test(`may check the state by ${name}`, async () =>
			assert.deepEqual(await namesAfter(removedEarly, [[guard, check]]), []));
	}
});

describe('a deleted row', () => {
	const then =
		(last: 'start' | 'remove'): Calls =>
		async (hosting) => {
			for (const name of ['create', 'stop', 'start', 'remove', last] as const)
				await hosting[name]({ id });
		};

	test('is counted twice although another amount of that statement is 0', async () => {
		const again: Edit = ["state === 'deleted'", "state === 'new'"];
		assert.deepEqual(await namesAfter(then('remove'), [again]), [
			'hosting@1/remove counts the same change twice',
		]);
		assert.deepEqual(await namesAfter(then('remove'), [again, ['-1, 0', '0, 0']]), []);
	});
});

test('a step needs no compensation if it only adds to a table that others only add to', async () => {
	const noting = `await t.run\`insert into audit_log values (\${id})\`;`;
	const failing = (inNextStep: string): readonly Edit[] => [
		["if (id === '') throw", 'throw'],
		[`machines values (\${id}, 'new', null, 0)`, `audit_log values (\${id})`],
		['await use(t, 1, 0);', ''],
		["if ((await find(t, id)).state !== 'new') return;", 'return;'],
		[
			"await s.sleep('prepare',",
			`await s.tx('note', async (t) => { ${inNextStep} }); await s.sleep('prepare',`,
		],
	];
	const creating: Calls = (hosting) => hosting.create({ id });
	assert.deepEqual(await namesAfter(creating, failing(noting)), []);
	assert.deepEqual(await namesAfter(creating, failing('')), [
		'suspected missing compensation in hosting@1/create',
	]);
});
