import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SimulateOptions, simulate } from '@flotilla/simulator';
import { edited } from '../../edited.ts';
import { Front } from './app.ts';

const app = import.meta.resolve('./app.ts');

async function readAll(items: AsyncIterable<unknown>): Promise<void> {
	for await (const _ of items);
}

/** Calls every operation, and ignores all errors. */
async function failuresOf(bug: string, options: Partial<SimulateOptions> = {}, status = 200) {
	const all = { seed: 1, faults: 'none', instances: 1, ...options } as const;
	const { failures } = await simulate(app, all, async (world) => {
		world.double('https://pay.example', () => new Response(null, { status }));
		const front = world.client(Front);
		await Promise.allSettled([
			front.run({ bug }),
			front.book({ bug }),
			front.pay({ bug }),
			front.count({ bug }),
			readAll(front.watch({ bug })),
		]);
		await world.sleep(bug === 'late query' ? 60_000 : 10_000);
	});
	return failures;
}

const handlers = {
	command: 'front@1/run',
	callee: 'back@1/look',
	'late query': 'front@1/count',
	stream: 'front@1/watch',
	job: 'back@1/work',
	schedule: 'back@1/tick',
	subscriber: 'back on front@1/ran',
	projection: 'the projection runs on front@1/ran',
	leader: 'back as leader of watcher',
	saga: 'front@1/book',
	step: "front@1/book in step 'hold'",
	compensation: "front@1/book in step 'hold compensate'",
};

for (const [bug, handler] of Object.entries(handlers)) {
	test(`a crash in a ${bug} is a finding, although the scenario ignores it`, async () => {
		const [failure] = await failuresOf(bug);
		assert.deepEqual([failure?.kind, failure?.name], ['crash', `${handler} threw RangeError`]);
		assert.match(failure?.message ?? '', new RegExp(`a bug in the ${bug}\n.*crashes/app.ts`));
	});
}

test('a response that does not match its schema is a finding', async () => {
	const [failure] = await failuresOf('output');
	assert.equal(failure?.name, 'front@1/count threw FLOTILLA_OUTPUT_INVALID');
});

const crashIf = `throw new RangeError(\`a bug in the \${place}\`);`;

for (const [bug, code] of [
	['command', 'run: async ({ bug }) => {'],
	['callee', 'queries: { look:'],
	['subscriber', 'on: { front: { ran:'],
] as const) {
	test(`a crash of a ${bug} without a stack or a statement names the line of its handler`, async () => {
		const replacements = edited(app, [[crashIf, "throw 'text';"]]);
		const [failure] = await failuresOf(bug, { replacements, warnings: true });
		const { message = '', place } = failure ?? {};
		assert.ok(message.includes(`handler  ${place}  ${code}`), message);
	});
}

test('a handler is found by its code, also with types and beside a property of its name', async () => {
	const replacements = edited(app, [
		["look: ({ bug }) => crashIf(bug, 'callee')", 'look'],
		["let lastBug = '';", "let lastBug = '';\nconst other = { look: () => 1 };"],
		[
			'function crashIf',
			"function look({ bug }: { bug: string }): void {\nif (bug === 'callee') throw 'text';\n}\nfunction crashIf",
		],
	]);
	const [failure] = await failuresOf('callee', { replacements, warnings: true });
	assert.match(failure?.message ?? '', /handler .*app\.ts:\d+ +function look/);
});

test('a handler is found in a module that has been transformed for an enum', async () => {
	const replacements = edited(app, [
		[crashIf, "throw 'text';"],
		["let lastBug = '';", "let lastBug = '';\nenum Mood {\n\n\nCalm, Angry }"],
	]);
	const [failure] = await failuresOf('command', { replacements, warnings: true });
	assert.match(failure?.message ?? '', /handler .*app\.ts:\d+ +run: async/);
});

test('an error of a library is named by its class, or by the error of the platform that it wraps', async () => {
	const nameAfter = async (cause: string) => {
		const replacements = edited(app, [
			['import { app,', 'import { FlotillaError, app,'],
			[crashIf, `throw new (class QueryError extends Error {})('failed', { cause: ${cause} });`],
		]);
		return (await failuresOf('command', { replacements }))[0]?.name;
	};
	assert.equal(await nameAfter('undefined'), 'front@1/run threw QueryError');
	assert.equal(
		await nameAfter("new FlotillaError('FLOTILLA_DATABASE_CONSTRAINT', 'a duplicate key')"),
		'front@1/run threw FLOTILLA_DATABASE_CONSTRAINT',
	);
});

test('an endless loop names its handler instead of the frames of the simulator', async () => {
	const loop = 'while (bug === "command") await new Promise((resolve) => setImmediate(resolve));';
	const replacements = edited(app, [["crashIf(bug, 'command');", loop]]);
	const options = { seed: 1, faults: 'none', instances: 1, replacements, warnings: true } as const;
	const { failures } = await simulate(app, options, (world) =>
		world.client(Front).run({ bug: 'command' }, { timeoutMs: 60_000 }),
	);
	const [failure] = failures;
	assert.equal(failure?.kind, 'stuck');
	assert.equal(failure.name, 'an endless loop in front');
	assert.match(
		failure.message,
		/probably in front@1\/run.*\n +handler .*app\.ts:\d+ +run: async.*$/,
	);
});

test('a loop that begins among several handlers in progress blames none of their lines', async () => {
	const pause = (ms: number) => `await new Promise((resolve) => setTimeout(resolve, ${ms}));`;
	const loop = 'while (bug === "command") await new Promise((resolve) => setImmediate(resolve));';
	const replacements = edited(app, [
		["crashIf(bug, 'command');", pause(1_000) + loop],
		['pay: async ({ bug }) => {', `pay: async ({ bug }) => {${pause(30_000)}`],
	]);
	const options = { seed: 1, faults: 'none', instances: 1, replacements, warnings: true } as const;
	const { failures } = await simulate(app, options, async (world) => {
		const [front, patient] = [world.client(Front), { timeoutMs: 60_000 }];
		await Promise.all([front.pay({ bug: '' }, patient), front.run({ bug: 'command' }, patient)]);
	});
	assert.match(failures[0]?.message ?? '', /probably in front@1\/\w+ or in front@1\/\w+\.$/);
	assert.equal(failures[0]?.place, undefined);
});

test('faults neither cause a finding nor hide one', async () => {
	for (let seed = 1; seed <= 4; seed++) {
		assert.deepEqual(await failuresOf('none', { seed, faults: 'all' }), [], `seed ${seed}`);
	}
	const [failure] = await failuresOf('subscriber', { faults: 'all' });
	assert.equal(failure?.kind, 'crash');
});

test('a double that fails explains the error of its caller, but no mistake in the code', async () => {
	assert.deepEqual(await failuresOf('none', {}, 503), []);
	assert.equal((await failuresOf('none', {}, 400))[0]?.name, 'front@1/pay threw Error');
	assert.equal((await failuresOf('error path', {}, 503))[0]?.name, 'front@1/pay threw RangeError');
});

test('an expected error is no finding, nor is the failure that it causes further up', async () => {
	const expectedErrors = ['back@1/work threw a bug', /in step 'hold' threw/];
	assert.deepEqual(await failuresOf('job', { expectedErrors }), []);
	assert.deepEqual(await failuresOf('step', { expectedErrors }), []);
	assert.equal((await failuresOf('command', { expectedErrors })).length, 1);
	await assert.rejects(failuresOf('job', { expectedErrors: [''] }), /'expectedErrors' is not/);
});
