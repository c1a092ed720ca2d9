// Bugs that a blind trial had missed, and correct code that had got a warning.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from './edited.ts';
import { Hosting } from './hosting/contracts.ts';
import { namesOf } from './passes/runs.ts';
import { quiet } from './quiet.ts';

const app = import.meta.resolve('./hosting/app.ts');
const id = 'vm-1';
const clientOf = (world: World) => world.client(Hosting).try;
type Calls = (hosting: ReturnType<typeof clientOf>, world: World) => Promise<unknown>;

const withKysely: Edit = [
	"import { z } from 'zod';",
	"import { z } from 'zod'; import { bindKysely } from '@flotilla/orm/kysely'; const db = bindKysely();",
];

async function namesAfter(calls: Calls, edits: readonly Edit[], instances = 1): Promise<string[]> {
	const options = { ...quiet, instances, warnings: true, replacements: edited(app, edits) };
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

describe('numbers that two instances hand out', () => {
	const assigning: Calls = async (hosting) => {
		for (let round = 0; round < 6; round++)
			await Promise.all([1, 2].map((place) => hosting.assign({ id: `vm-${round}-${place}` })));
	};
	const next = 'const port = (await lastPort(t)) + 1;';
	const withVariable: Edit = ['const options', 'let known; const options'];
	const fromMemory: Edit = [next, 'known ??= await lastPort(t); const port = ++known;'];
	const found = ['hosting@1/assign hands out a value from a stale copy'];

	test('must not come from a copy in memory', async () => {
		assert.deepEqual(await namesAfter(assigning, [], 2), []);
		assert.deepEqual(await namesAfter(assigning, [withVariable, fromMemory], 2), found);
	});

	test('are also recognised in an insert that does not name its columns', async () => {
		const unnamed: Edit = ['ports (machine_id, port) values', 'ports values'];
		assert.deepEqual(await namesAfter(assigning, [withVariable, fromMemory, unnamed], 2), found);
	});

	test('are also recognised through a query library', async () => {
		const inserting: Edit = [
			`await t.run\`insert into ports (machine_id, port) values (\${id}, \${port})\`;`,
			"await db(t).insertInto('ports').values({ machine_id: id, port }).execute();",
		];
		assert.deepEqual(
			await namesAfter(assigning, [withKysely, withVariable, fromMemory, inserting], 2),
			found,
		);
	});

	test('may repeat if each instance has its own name in its rows', async () => {
		const named: readonly Edit[] = [
			['port bigint not null', 'port bigint not null, node text'],
			[
				'(machine_id, port) values (',
				`(node, machine_id, port) values (\${(node ??= crypto.randomUUID())}, `,
			],
			['const options', 'let node; const options'],
		];
		assert.deepEqual(await namesAfter(assigning, [withVariable, fromMemory, ...named], 2), []);
	});

	const harmless = {
		'a constant': 'known ??= await lastPort(t); const port = 8080;',
		'a number from the input': 'known ??= await lastPort(t); const port = Number(id.at(-1));',
		'a range for each instance':
			'known ??= (await lastPort(t)) + Math.floor(Math.random() * 1e6); const port = ++known;',
	};
	for (const [name, code] of Object.entries(harmless)) {
		test(`may be ${name}`, async () =>
			assert.deepEqual(await namesAfter(assigning, [withVariable, [next, code]], 2), []));
	}
});

test('a write that computes a maximum needs no current read', async () => {
	const measuring: Calls = async (hosting) => {
		await hosting.create({ id });
		await Promise.all([3, 5, 4].map((load) => hosting.measure({ id, load })));
	};
	assert.deepEqual(await namesAfter(measuring, []), []);
	const plain: Edit = [`case when peak > \${load} then peak else \${load} end`, `\${load}`];
	assert.deepEqual(await namesAfter(measuring, [plain]), ['suspected race in hosting@1/measure']);
	const adding: readonly Edit[] = [
		[
			'if ((await read((t) => find(t, id))).peak >= load) return;',
			'load += 10 + (await read((t) => find(t, id))).peak;',
		],
	];
	assert.deepEqual(await namesAfter(measuring, adding), ['suspected race in hosting@1/measure']);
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
