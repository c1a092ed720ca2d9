import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const app = `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
const One = z.object({ id: z.string() });
export const Counter = contract('counter', {
	version: 1,
	commands: { add: { input: One, output: One } },
});
const counter = service(
	Counter,
	{ migrations: [{ name: '0001', sql: 'create table added (id text primary key);' }] },
	({ tx }) => ({
		commands: {
			add: (one) => tx(async (t) => { await t.run\`insert into added (id) values (\${one.id})\`; return one; }),
		},
	}),
);
export default app('counting', [counter]);
`;

const simulations = `
import { simulation } from '@flotilla/simulator';
import { Counter } from './app.ts';
const add = (most) => async (world) => {
	// The saved finding is slow, so that a seed in another thread could overtake it.
	if (world.seed === 99 && most === 2) for (let turn = 0; turn < 1e9; turn++);
	world.always('few are added', 'counter', (rows) => rows\`select id from added\`.length < most);
	for (let count = 0; count < 3; count++) {
		await world.retry(() => world.client(Counter).add({ id: String(count) }, { idempotencyKey: String(count) }));
	}
};
const options = { instances: 1, forMs: 1_000 };
export const sound = simulation('sound', import.meta.resolve('./app.ts'), options, add(10));
export const broken = simulation('broken', import.meta.resolve('./app.ts'), options, add(2));
`;

const tests = `
import { simTest, simTests } from '@flotilla/simulator';
import { sound } from './counter.sim.ts';
simTests(import.meta.resolve('./counter.sim.js'), { seeds: 2, jobs: 2 });
simTest(sound, { seeds: [7], regressions: import.meta.resolve('./regressions/') });
`;

/** Makes a saved finding without faults. */
const regressionOf = (simulation: string): string =>
	JSON.stringify({ version: 1, simulation, seed: 99, only: [], found: { name: 'few are added' } });

const root = fileURLToPath(new URL('../../../', import.meta.url));

/** Runs `counter.test.ts` among these files. */
async function runTests(files: Readonly<Record<string, string>>) {
	mkdirSync(join(root, '.flotilla'), { recursive: true });
	const directory = mkdtempSync(join(root, '.flotilla/sim-tests-'));
	try {
		mkdirSync(join(directory, 'regressions'));
		for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
		const { NODE_TEST_CONTEXT: _, ...env } = process.env;
		const args = [
			'--conditions=flotilla-src',
			'--test-reporter=tap',
			join(directory, 'counter.test.ts'),
		];
		return await promisify(execFile)(process.execPath, args, { cwd: directory, env }).then(
			(output) => ({ ...output, code: 0 }),
			(error: { readonly code: number; readonly stdout: string; readonly stderr: string }) => error,
		);
	} finally {
		rmSync(directory, { recursive: true });
	}
}

test('the simulations of a file and their saved findings are tests; a failure has the command to replay it', async () => {
	const { code, stdout } = await runTests({
		'app.ts': app,
		'counter.sim.ts': simulations,
		'counter.test.ts': tests,
		'regressions/sound.json': regressionOf('sound'),
		'regressions/broken.json': regressionOf('broken'),
	});
	assert.equal(code, 1, stdout);
	assert.match(stdout, /^ {4}ok \d - sound$/m);
	assert.match(stdout, /^ok \d - sound$/m);
	assert.match(stdout, /not ok \d - broken/);
	assert.match(stdout, /^not ok \d - counter\.sim\.ts$/m, 'it names the real file');
	assert.match(stdout, /always: few are added/);
	assert.match(stdout, /It takes no fault at all/);
	assert.match(stdout, /seed 99/, 'the saved finding is replayed first');
	assert.match(stdout, /come back: {2}npx flotilla sim regressions\/broken\.json --trace/);
});

/** Drops an addition after a conflict, which no response shows. */
const racing = `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
const Count = z.object({ n: z.int().min(1).max(5) });
export const Counter = contract('counter', { version: 1, commands: { add: { input: Count } } });
const migrations = [{ name: '0001', sql: 'create table counter (n bigint); insert into counter values (0);' }];
export default app('counting', [service(Counter, { migrations }, ({ read, tx }) => ({
	commands: {
		add: async (input) => {
			const { n } = await read((t) => t.one(z.object({ n: z.int() }))\`select n from counter\`);
			await tx(async (t) => void (await t.run\`update counter set n = \${n + input.n} where n = \${n}\`));
		},
	},
}))]);
`;

const warned = `
import { simTest, simTests } from '@flotilla/simulator';
import { generated } from './counter.sim.ts';
for (const strict of [false, true]) {
	simTests(import.meta.resolve('./counter.sim.ts'), { seeds: 1, jobs: 1, forMs: 9_000, engine: 'sqlite', strict });
	simTest(generated, { seeds: 1, strict });
}
`;

test('with `strict`, a race in a scenario without a generated workload fails a test', async () => {
	const { stdout } = await runTests({
		'app.ts': racing,
		'counter.sim.ts': `import { simulation } from '@flotilla/simulator';
			import { Counter } from './app.ts';
			export const generated = simulation('own', import.meta.resolve('./app.ts'), { faults: 'none', instances: 1, clients: 1 },
				(world) => world.times(4, async (index) => void (await world.client(Counter).add({ n: index + 1 }))));`,
		'counter.test.ts': warned,
	});
	assert.deepEqual(stdout.match(/^(?:not )?ok(?= \d)/gm), ['ok', 'ok', 'not ok', 'not ok'], stdout);
	assert.equal(stdout.match(/warning: counter@1\/add ignores that/g)?.length, 2, stdout);
	assert.match(stdout, /--simulation 'own' --for 9000ms --engine sqlite --strict/);
	assert.match(stdout, /warnings: true, entries/);
});

test('the text of an app cannot steer the terminal of the test runner', async () => {
	const { stdout, stderr } = await runTests({
		'app.ts': racing.replace(/where n = .*/, '$& // \u001b[2J\u202e'),
		'counter.sim.ts': `import { simulation } from '@flotilla/simulator';
			export const generated = simulation('generated', import.meta.resolve('./app.ts'), { faults: 'none' }, (world) => {
				world.eventually('\\u001b]0;title\\u0007\\u202e', () => false);
				return world.runWorkload({ calls: 10 });
			});`,
		'counter.test.ts': `import { simTest, simTests } from '@flotilla/simulator';
			import { generated } from './counter.sim.ts';
			simTests(import.meta.resolve('./counter.sim.ts'), { seeds: 1, jobs: 1 });
			simTest(generated, { seeds: 1 });`,
	});
	assert.equal(stdout.match(/eventually: .*title/g)?.length, 2, stdout);
	assert.doesNotMatch(stdout + stderr, /(?![\n\t])[\p{Cc}\p{Bidi_Control}]/u);
});

test('a warning is printed, and fails a test only with `strict`', async () => {
	const { stdout, stderr } = await runTests({
		'app.ts': racing,
		'counter.sim.ts': `import { simulation } from '@flotilla/simulator';
			export const generated = simulation('generated', import.meta.resolve('./app.ts'), { faults: 'none' },
				(world) => world.runWorkload({ calls: 10 }));`,
		'counter.test.ts': warned,
	});
	assert.deepEqual(stdout.match(/^(?:not )?ok(?= \d)/gm), ['ok', 'ok', 'not ok', 'not ok'], stdout);
	const warning = /warning: counter@1\/add ignores that.*\n.*\n +changed +app\.ts:\d+/g;
	assert.equal(stderr.match(warning)?.length, 2, stderr);
	assert.equal(stdout.match(warning)?.length, 2, stdout);
});

test('a simulation that cannot run on the engine never counts as a passed test', async () => {
	const { stdout, stderr } = await runTests({
		'app.ts': app.replace('{ migrations:', "{ database: { dialect: 'sqlite' }, migrations:"),
		'plain.ts': `import { app, contract, service } from 'flotilla';
			export default app('plain', [service(contract('plain', { version: 1 }), {}, () => ({}))]);`,
		'counter.sim.ts': simulations,
		'mixed.sim.ts': `import { simulation } from '@flotilla/simulator';
			const of = (name, file) => simulation(name, import.meta.resolve(file), { forMs: 0 }, async () => {});
			export default [of('lite', './app.ts'), of('plain', './plain.ts')];`,
		'counter.test.ts': `import { simTests } from '@flotilla/simulator';
			for (const file of ['./mixed.sim.ts', './counter.sim.ts'])
				simTests(import.meta.resolve(file), { seeds: 1, jobs: 1, engine: 'postgres' });`,
	});
	assert.deepEqual(
		stdout.match(/^ *(?:not )?ok \d.*/gm),
		['    ok 1 - plain', 'ok 1 - mixed.sim.ts', 'not ok 2 - counter.sim.ts'],
		stdout,
	);
	assert.match(stderr, /Skipped 'lite'.* dialect 'sqlite'/);
	assert.match(stdout, /No simulation can run on PostgreSQL/);
});

test('a saved finding that has lost its simulation is a warning, and fails with `strict`', async () => {
	const named = (name: string): string => `import { simulation } from '@flotilla/simulator';
		export default simulation('${name}', import.meta.resolve('./app.ts'), { instances: 1, faults: 'none' }, () => {});`;
	const { stdout, stderr } = await runTests({
		'app.ts': app,
		'counter.sim.ts': named('renamed'),
		'sibling.sim.ts': named('sibling'),
		'regressions/former.json': regressionOf('former'),
		'regressions/own.json': regressionOf('renamed'),
		'regressions/sibling.json': regressionOf('sibling'),
		'counter.test.ts': `import { simTests } from '@flotilla/simulator';
			for (const strict of [false, true])
				simTests(import.meta.resolve('./counter.sim.ts'), { seeds: 1, jobs: 1, strict });`,
	});
	assert.deepEqual(stdout.match(/^(?:not )?ok(?= \d)/gm), ['ok', 'not ok'], stdout);
	for (const output of [stdout, stderr]) {
		assert.match(output, /former\.json was not replayed/);
		assert.doesNotMatch(output, /own\.json|sibling\.json/);
	}
});
