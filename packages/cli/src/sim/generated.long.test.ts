import assert from 'node:assert/strict';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { flotilla, inDirectory, simulationOf } from './testing-command.ts';

const racing = `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
const Count = z.object({ n: z.int() });
const Counter = contract('counter', { version: 1, commands: { add: { errors: { full: Count } } } });
const migrations = [{ name: '0001', sql: 'create table counter (n bigint); insert into counter values (0);' }];
const settings = z.object({ most: z.int() });
export default app('counting', [service(Counter, { migrations, settings }, ({ read, tx, settings }) => ({
	commands: {
		add: async (_, { errors }) => {
			const { n } = await read((t) => t.one(Count)\`select n from counter\`);
			if (n >= settings.most) throw errors.full({ n });
			await tx(async (t) => void (await t.run\`update counter set n = \${n + 1}\`));
		},
	},
}))]);
`;

const files = {
	'app.ts': racing,
	'flotilla.config.ts': 'export default { settings: { counter: { most: 1_000 } } };',
};

test('a project without a scenario gets generated calls; its finding is saved and replays', async () => {
	await inDirectory({}, async (directory) => {
		const { code, stdout } = await flotilla(directory, 'sim', '--seeds', '1');
		assert.equal(code, 1, stdout);
		assert.match(
			stdout,
			/generated workload: crash: counter@1\/add threw FLOTILLA_DATABASE_CONSTRAINT/,
		);
		assert.match(stdout, /app\.ts:11 +insert into added/);
		assert.ok(existsSync(join(directory, /Page: +(.+)/.exec(stdout)?.[1] ?? 'none')));
		const [, saved = ''] = /Replay: +npx flotilla sim (\S+)/.exec(stdout) ?? [];
		const replayed = await flotilla(directory, 'sim', saved);
		assert.match(replayed.stdout, /An earlier finding|1 finding/);
		assert.equal(replayed.code, 1);

		// It is still replayed after the project has got its first scenario.
		writeFileSync(join(directory, 'quiet.sim.ts'), simulationOf('quiet', ''));
		const later = await flotilla(directory, 'sim', '--seeds', '1');
		assert.match(later.stdout, /generated workload: crash[\s\S]*which has come back/);

		writeFileSync(join(directory, 'app.ts'), racing);
		const other = await flotilla(directory, 'sim', 'app.ts', '--seeds', '1', '--jobs', '1');
		assert.match(other.stdout, /FLOTILLA_CONFIGURATION/);
		assert.doesNotMatch(other.stdout, /come back/);
	});
});

test('a lost update fails without any option, is saved, and passes once it is fixed', async () => {
	const visible = racing
		.replace('{ errors: { full: Count } }', '{ output: Count, errors: { full: Count } }')
		.replace(
			/await tx.*/,
			() => `return tx((t) => t.one(Count)\`update counter set n = \${n + 1} returning n\`);`,
		);
	await inDirectory({ ...files, 'app.ts': visible }, async (directory) => {
		const few = ['sim', '--seeds', '1', '--jobs', '1', '--faults', 'none'];
		const { code, stdout } = await flotilla(directory, ...few);
		assert.equal(code, 1, stdout);
		assert.match(
			stdout,
			/anomaly: race in counter@1\/add\n[\s\S]*read +app\.ts:11 .*\n +written +app\.ts:13 /,
		);
		assert.match(stdout, /^\d+ schedules compared with serial orders\n1 finding$/m);
		assert.doesNotMatch(stdout, /warning/);
		const [, saved = ''] = /Replay: +npx flotilla sim (regressions\S+)/.exec(stdout) ?? [];
		const replayed = await flotilla(directory, 'sim', saved);
		assert.deepEqual([replayed.code, /which has come back/.test(replayed.stdout)], [1, true]);

		writeFileSync(join(directory, 'app.ts'), visible.replace(/\$\{n \+ 1\}/, 'n + 1'));
		assert.equal((await flotilla(directory, 'sim', saved)).code, 0);
	});
});

test('a warning names its lines, saves no regression, and fails only with --strict', async () => {
	const guarded = racing
		.replace('add: { errors', 'add: { input: z.object({ by: z.int().min(1).max(5) }), errors')
		.replace('(_, { errors })', '({ by }, { errors })')
		.replace(/n \+ 1\}/, () => `n + by} where n = \${n}`);
	await inDirectory({ ...files, 'app.ts': guarded }, async (directory) => {
		const few = ['--seeds', '1', '--faults', 'none'];
		const { code, stdout } = await flotilla(directory, 'sim', ...few);
		assert.equal(code, 0, stdout);
		assert.match(
			stdout,
			/Seed 1 points to app\.ts:13: counter@1\/add ignores that[\s\S]*What happened/,
		);
		assert.match(stdout, /changed +app\.ts:13 .*\n +no change +app\.ts:13 /);
		assert.match(stdout, /Errors that were never thrown:\n +counter@1\/add:full/);
		assert.ok(!existsSync(join(directory, 'regressions')));
		const [, line = ''] = /Replay: +npx flotilla (.+)/.exec(stdout) ?? [];
		const replayed = await flotilla(directory, ...line.split(' '));
		assert.match(
			replayed.stdout,
			/warning: counter@1\/add ignores that a statement changed no row\n/,
		);
		const strict = await flotilla(directory, 'sim', ...few, '--strict', '--shrink-attempts', '0');
		assert.equal(strict.code, 1);

		// The race is still there, but the saved calls no longer reach it.
		assert.doesNotMatch(replayed.stderr, /diverged/);
		writeFileSync(join(directory, 'app.ts'), guarded.replace('values (0)', 'values (1000)'));
		for (const words of [line, line.replace(' --trace', '')]) {
			const { stderr } = await flotilla(directory, ...words.split(' '));
			assert.match(stderr, /Then it tried \d+ other interleavings/);
			assert.match(stderr, /diverged: .*\n +counter\.add \(id \d+\): full instead of ok/);
		}
	});
});

test('--engine postgres finds SQL that only SQLite accepts, and its finding replays there', async () => {
	const halving = `add: () => tx(async (t) => void (await t.run\`update counter set n = \${0.5}\`)),`;
	const app = racing.replace(/add: async .*?\n\t\t},/s, () => halving);
	await inDirectory({ ...files, 'app.ts': app }, async (directory) => {
		const few = [
			'sim',
			'--seeds',
			'1',
			'--jobs',
			'1',
			'--faults',
			'none',
			'--shrink-attempts',
			'1',
		];
		assert.equal((await flotilla(directory, ...few)).code, 0);
		const { stdout } = await flotilla(directory, ...few, '--engine', 'postgres');
		assert.match(stdout, /rejected +app\.ts:10 [\s\S]*Seed: .* --engine postgres/);
		assert.match((await flotilla(directory, ...few)).stdout, /which has come back/);
	});
});

test('a typo in a migration saves no regression, and lists no coverage', async () => {
	await inDirectory({ ...files, 'app.ts': racing.replace('table', 'tabel') }, async (directory) => {
		const { code, stdout } = await flotilla(directory, 'sim', '--seeds', '1');
		assert.equal(code, 1, stdout);
		assert.match(stdout, /tabel[\s\S]*Replay: .* --seed 1/);
		assert.doesNotMatch(stdout, /never/);
		assert.ok(!existsSync(join(directory, 'regressions')));
	});
});

test('a `start` that throws with every seed saves no regression', async () => {
	const app = racing.replace('commands: {\n', "start() { throw new Error('no luck'); },\n$&");
	await inDirectory({ ...files, 'app.ts': app }, async (directory) => {
		const { stdout } = await flotilla(directory, 'sim', '--seeds', '1');
		assert.match(stdout, /the start of counter threw[\s\S]*Replay: .* --seed 1/);
		assert.ok(!existsSync(join(directory, 'regressions')));
	});
});

test('a batch names a saved finding whose search was cut short', async () => {
	const calls = Array.from({ length: 200 }, (_, index) => ({
		id: index + 1,
		operation: 'counter.add',
		idempotencyKey: `key-${index}`,
		startMs: 10 * index,
		endMs: 10 * index + 15,
	}));
	const saved = { version: 2, simulation: 'generated workload', seed: 1, only: [], calls };
	const fixed = { ...files, 'app.ts': racing.replace(/add: async .*?\n\t\t},/s, 'add() {},') };
	await inDirectory(fixed, async (directory) => {
		mkdirSync(join(directory, 'regressions'));
		writeFileSync(join(directory, 'regressions/many.json'), JSON.stringify(saved));
		const few = ['sim', '--seeds', '1', '--jobs', '1', '--faults', 'none'];
		const { code, stderr } = await flotilla(directory, ...few);
		assert.equal(code, 0, stderr);
		assert.match(stderr, /regressions\/many\.json passed, also in 2 other .* the limit/);
		const [first = ''] = (await flotilla(directory, ...few, '--json')).stdout.split('\n');
		assert.deepEqual(JSON.parse(first).interleavings, { tried: 2, isCutShort: true });
	});
});

test('later seeds are steered to what earlier ones have missed, and --focus repeats them', async () => {
	await inDirectory(files, async (directory) => {
		const runsOf = async (...options: readonly string[]) => {
			const common = ['--json', '--faults', 'none', '--shrink-attempts', '0'];
			const { stdout } = await flotilla(directory, 'sim', ...common, ...options);
			return stdout
				.trim()
				.split('\n')
				.slice(0, -1)
				.map((line) => JSON.parse(line));
		};
		const steered = (await runsOf('--seeds', '12')).filter(({ focus }) => focus !== null);
		assert.deepEqual(
			steered.map(({ seed, focus }) => [seed, focus]),
			[[11, 'counter@1/add:full']],
		);
		const [again] = await runsOf('--seed', '11', '--focus', 'counter@1/add:full');
		assert.equal(again.traceHash, steered[0].traceHash);
		const { code, stderr } = await flotilla(directory, 'sim', '--focus', 'nonsense');
		assert.deepEqual([code, /'focus' is 'nonsense'/.test(stderr)], [2, true]);
		const mistyped = ['--seed', '1', '--shrink-attempts', '0', '--focus', 'counter@1/add:Full'];
		const typo = await flotilla(directory, 'sim', '--faults', 'none', ...mistyped);
		assert.equal(typo.code, 0);
		assert.match(typo.stderr, /add:Full is neither .* It has: counter@1\/add:full\./);
	});
});

test('a directory stands for its own app, never silently for that of the project around it', async () => {
	const named = (name: string) => `import { app, contract, service } from 'flotilla';
		const Api = contract('${name}', { version: 1, commands: { run: { idempotent: true } } });
		export default app('${name}', [service(Api, {}, () => ({ commands: { run: () => {} } }))]);`;
	const project = {
		'flotilla.config.ts': "export default { app: './services/src/main.ts' };",
		'services/src/main.ts': named('main'),
		'services/app.ts': named('services'),
		'other/app.ts': named('other'),
		'notes/README.md': '',
	};
	await inDirectory(project, async (directory) => {
		const cases = [
			['.', '.', 'src/main.ts'],
			['.', 'services/src', 'src/main.ts'],
			['.', 'services', 'services/app.ts'],
			['.', 'other', 'other/app.ts'],
			['other', '.', 'app.ts'],
			['notes', '.', 'src/main.ts'],
			['.', 'notes', undefined],
		] as const;
		for (const [cwd, path, module] of cases) {
			const few = ['--seeds', '1', '--jobs', '1', '--faults', 'none'];
			const { code, stdout, stderr } = await flotilla(join(directory, cwd), 'sim', path, ...few);
			assert.equal(code, module === undefined ? 2 : 0, stderr);
			if (module === undefined) assert.match(stderr, /below notes, and no module with an app/);
			else assert.match(stdout, new RegExp(`^1 simulation of (?:\\S*/)?${module}, seed 1\n`));
		}
	});
});

test('an invariant does not hide the check that names the cause of its violation', async () => {
	const halfDone = {
		'app.ts': `import { app, contract, service } from 'flotilla';
			import { z } from 'zod';
			const Stock = contract('stock', { version: 1, commands: { hold: {} } });
			const Orders = contract('orders', { version: 1, commands: { place: { errors: { closed: z.object({}) }, auth: 'user' } } });
			const migrations = [{ name: '0001', sql: 'create table holds (n bigint)' }];
			export default app('shop', [
				service(Stock, { migrations }, ({ tx }) => ({
					commands: { hold: () => tx(async (t) => void (await t.run\`insert into holds values (1)\`)) },
				})),
				service(Orders, { needs: { stock: Stock }, migrations: [] }, ({ call }) => ({
					commands: { place: async (_, { errors }) => { await call.stock.hold(); throw errors.closed({}); } },
				})),
			]);`,
		'app.sim.ts': `import { simulation } from '@flotilla/simulator';
			export default simulation('rules', import.meta.resolve('./app.ts'), { faults: 'none', instances: 1, settleMs: 2_000 }, (world) => {
				world.eventually('nothing is held', () => world.rows('stock')\`select * from holds\`);
				return world.runWorkload({ calls: 3 });
			});`,
	};
	await inDirectory(halfDone, async (directory) => {
		const { stdout } = await flotilla(directory, 'sim', '--seeds', '1', '--shrink-attempts', '0');
		assert.match(stdout, /^2 findings$/m);
		assert.match(stdout, /always: orders@1\/place fails, but leaves writes/);
		assert.match(stdout, /eventually: nothing is held/);
	});
});

const skip = !process.env.FLOTILLA_FULL && 'it waits 45 s for a loop, so it runs only with --full';

test('an endless loop is reported with its handler, and is not shrunk', { skip }, async () => {
	const looping = racing.replace('const { n } =', 'for (;;);\n$&');
	await inDirectory({ ...files, 'app.ts': looping }, async (directory) => {
		const { code, stdout } = await flotilla(directory, 'sim', '--seeds', '1');
		assert.equal(code, 1);
		assert.match(stdout, /probably in counter@1\/add.*\n +handler +app\.ts:\d+ +add: async/);
		assert.match(stdout, /It was not shrunk, because each attempt/);
	});
});
