import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { test } from 'node:test';
import {
	type Ended,
	ended,
	flotilla,
	inDirectory,
	simulationOf,
	start,
} from './testing-command.ts';

type Line = Readonly<Record<string, unknown>>;

/** Parses the runs and the summary that `--json` prints. */
function read({ stdout, stderr }: Ended): {
	readonly runs: readonly Line[];
	readonly summary: Line;
} {
	assert.notEqual(stdout, '', stderr);
	const lines = stdout
		.trimEnd()
		.split('\n')
		.map((line) => JSON.parse(line) as Line);
	return { runs: lines.slice(0, -1), summary: lines.at(-1)?.summary as Line };
}

const page = readFileSync(
	new URL('../../../../docs/reference/commands.md', import.meta.url),
	'utf8',
);

/**
 * Returns the fields that are missing in the table below those words in docs/reference/commands.md.
 */
function undocumented(words: string, line: Line | undefined): readonly string[] {
	const [, text = ''] = page.split('### sim --json\n');
	const table = (text.split(`\n${words}`)[1] ?? '').split('\n| field |')[1]?.split('\n\n')[0] ?? '';
	return Object.keys(line ?? {}).filter((field) => !table.includes(`\`${field}\``));
}

const hashes = ({ runs }: { readonly runs: readonly Line[] }) =>
	Object.fromEntries(runs.map(({ seed, traceHash }) => [seed, traceHash]));

test('the same seeds have the same traces in two processes, from another directory, with one worker or two', async () => {
	await inDirectory({ 'counter.sim.ts': simulationOf('counter') }, async (directory) => {
		const [one, two] = await Promise.all([
			flotilla(directory, 'sim', '--seeds', '4', '--jobs', '1', '--json'),
			flotilla(
				dirname(directory),
				'sim',
				basename(directory),
				'--seeds',
				'4',
				'--jobs',
				'2',
				'--json',
			),
		]);
		assert.equal(one.code, 0);
		const [left, right] = [read(one), read(two)];
		assert.deepEqual(hashes(left), hashes(right));
		assert.equal(new Set(Object.values(hashes(left))).size, 4);
		assert.match(String(left.runs[0]?.traceHash), /^[0-9a-f]{16}$/);
		assert.equal(left.runs[0]?.file, 'counter.sim.ts');
		assert.equal(right.runs[0]?.file, `${basename(directory)}/counter.sim.ts`);
		assert.deepEqual(left.summary.findings, []);
		assert.equal(left.summary.runs, 4);
	});
});

test('a random seed is printed, and gives the same run again', async () => {
	await inDirectory({ 'counter.sim.ts': simulationOf('counter') }, async (directory) => {
		const random = read(await flotilla(directory, 'sim', '--random', '--seeds', '1', '--json'));
		const { firstSeed, lastSeed } = random.summary;
		assert.equal(firstSeed, lastSeed);
		const [again, shown, trace] = await Promise.all([
			flotilla(directory, 'sim', '--seed', String(firstSeed), '--json'),
			flotilla(directory, 'sim', '--seed', String(firstSeed)),
			flotilla(directory, 'sim', '--seed', String(firstSeed), '--trace'),
		]);
		assert.deepEqual(hashes(read(again)), hashes(random));
		assert.match(shown.stdout, new RegExp(`1 simulation, seed ${firstSeed}\n`));
		assert.match(shown.stdout, /Nothing found/);
		const [hash] = Object.values(hashes(random));
		assert.match(trace.stdout, new RegExp(`seed ${firstSeed}: .* trace ${hash}\n`));
		assert.match(trace.stdout, /call #1 counter@1\/add \{"id":"a"\}/);
		for (const { stdout, stderr } of [shown, trace])
			assert.ok(!`${stdout}${stderr}`.includes('\x1b'));
	});
});

const broken = simulationOf(
	'broken',
	"world.always('few are added', 'counter', (rows) => rows`select id from added`.length < 3);",
);

test('a finding is shrunk, saved and drawn, and replayed first from then on', async () => {
	await inDirectory({ 'broken.sim.ts': broken }, async (directory) => {
		const first = await flotilla(directory, 'sim', '--seeds', '2');
		assert.equal(first.code, 1, first.stderr);
		assert.match(first.stdout, /broken: always: few are added/);
		assert.match(first.stdout, /It takes no fault at all/);
		assert.match(first.stdout, /1 finding\n/);
		const [saved = '', ...others] = readdirSync(join(directory, 'regressions'));
		assert.deepEqual(others, []);
		const { seed, only } = JSON.parse(readFileSync(join(directory, 'regressions', saved), 'utf8'));
		assert.deepEqual(only, []);
		for (const kind of ['svg', 'mmd']) {
			assert.ok(
				existsSync(join(directory, `.flotilla/findings/${basename(saved, '.json')}.${kind}`)),
			);
		}
		const path = `regressions/${saved}`;
		const [second, replayed] = await Promise.all([
			flotilla(directory, 'sim', '--seeds', '1', '--jobs', '1', '--json'),
			flotilla(directory, 'sim', path, '--trace'),
		]);
		assert.equal(second.code, 1);
		const { runs, summary } = read(second);
		assert.deepEqual([runs[0]?.regression, runs[0]?.seed, runs[1]?.regression], [path, seed, null]);
		const [finding] = summary.findings as readonly Line[];
		assert.deepEqual(undocumented('The command prints a line for each run', runs[0]), []);
		assert.deepEqual(undocumented('Then one line', summary), []);
		assert.deepEqual(undocumented('A finding:', finding), []);
		assert.equal(finding?.hasComeBack, true);
		assert.equal(finding.replay, `npx flotilla sim ${path} --trace`);
		assert.equal(replayed.code, 1);
		assert.match(replayed.stdout, /always: few are added/);
		assert.equal(readdirSync(join(directory, 'regressions')).length, 1);
	});
});

test('--only names the faults that did not strike', async () => {
	await inDirectory({ 'sound.sim.ts': simulationOf('sound') }, async (directory) => {
		const id = 'process.crash/nemesis#999';
		const { code, stderr } = await flotilla(directory, 'sim', '--seed', '1', '--only', id);
		assert.equal(code, 0, stderr);
		assert.ok(stderr.includes(`sound: 1 fault of --only did not strike: ${id}.`), stderr);
	});
});

test('a saved finding keeps the faults that --faults has added to its simulation', async () => {
	// The pools are complete after the first of the polls that come every ten seconds.
	const lines = `await world.sleep(11_000);
		const { connections } = world.effort();
		await world.sleep(20_000);
		if (world.effort().connections > connections) throw new Error('reconnected');`;
	const quiet = simulationOf('quiet', lines).replace('forMs: 1_000', "faults: 'none'");
	await inDirectory({ 'quiet.sim.ts': quiet }, async (directory) => {
		const few = ['--seeds', '3', '--jobs', '1', '--shrink-attempts', '1'];
		const { stdout } = await flotilla(directory, 'sim', ...few, '--faults', 'process.*');
		assert.match(stdout, /⚡ process\./);
		const [, saved = ''] = /Replay: +npx flotilla sim (\S+)/.exec(stdout) ?? [];
		const replayed = await flotilla(directory, 'sim', saved, '--shrink-attempts', '0');
		assert.match(replayed.stdout, /scenario: reconnected/);
	});
});

test('with --no-save nothing is written, and the line to replay can be typed as it stands', async () => {
	const named = broken.replace("simulation('broken'", "simulation('broken, they say'");
	await inDirectory({ 'broken.sim.ts': named }, async (directory) => {
		const few = ['--seeds', '1', '--no-save', '--shrink-attempts', '0'];
		const { code, stdout } = await flotilla(directory, 'sim', ...few);
		assert.equal(code, 1);
		assert.deepEqual(readdirSync(directory).sort(), ['app.ts', 'broken.sim.ts']);
		const [, line = ''] = /Replay: +npx flotilla (.+)/.exec(stdout) ?? [];
		const words = [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
		const replayed = await flotilla(directory, ...words);
		assert.equal(replayed.code, 1, replayed.stderr);
		assert.match(replayed.stdout, /always: few are added/);
	});
});

test('the names and the output of a simulation cannot steer the terminal', async () => {
	const lines =
		"console.log('\\u001b[2J'); world.always('\\u001b]0;title\\u0007\\u202e', 'counter', () => false);";
	await inDirectory({ 'hostile.sim.ts': simulationOf('\\u001b[2J', lines) }, async (directory) => {
		for (const view of ['--no-save', '--trace']) {
			const { stdout, stderr } = await flotilla(directory, 'sim', '--seed', '1', view);
			assert.match(stdout, /\\u001b\]0;title/);
			assert.doesNotMatch(stdout + stderr, /(?![\n\t])[\p{Cc}\p{Bidi_Control}]/u);
		}
	});
});

test('what never happened in twenty seeds is a finding, in fewer a remark', async () => {
	const never = simulationOf('never', "world.sometimes('pigs fly', false);");
	await inDirectory({ 'never.sim.ts': never }, async (directory) => {
		const [few, many] = await Promise.all([
			flotilla(directory, 'sim', '--seeds', '2', '--json'),
			flotilla(directory, 'sim', '--seeds', '20'),
		]);
		assert.equal(few.code, 0);
		const [remark] = read(few).summary.never as readonly Line[];
		assert.equal(remark?.name, 'pigs fly');
		assert.equal(many.code, 1);
		assert.match(many.stdout, /Never happened, so it was not tested:\n {2}never: pigs fly/);
	});
});

test('a file that cannot be run says why and what to do, and exits with 2', async () => {
	const files = {
		'throws.ts': "throw new Error('no luck');",
		'empty.ts': 'export const nothing = 1;',
		'other.json': '{ "version": "0.1.0" }',
		'null.json': 'null',
	};
	await inDirectory(files, async (directory) => {
		const rejections: readonly (readonly [path: string, says: RegExp])[] = [
			['missing', /^error: There is no file or directory missing\.\n$/],
			['other.json', /other\.json is not a regression/],
			['null.json', /null\.json is not a regression/],
			['throws.ts', /throws\.ts cannot be run: throws\.ts:1: Error: no luck/],
			['empty.ts', /exports no simulation[\s\S]*export default simulation\(/],
		];
		const results = await Promise.all(rejections.map(([path]) => flotilla(directory, 'sim', path)));
		for (const [index, { code, stdout, stderr }] of results.entries()) {
			const [path, says] = rejections[index] as (typeof rejections)[number];
			assert.equal(code, 2, path);
			assert.match(stderr, says);
			assert.equal(stdout, '', path);
		}
	});
});

test('--strict fails if no operation has succeeded', async () => {
	const files = {
		'picky.ts': `import { app, contract, service } from 'flotilla';
			import { z } from 'zod';
			const input = z.object({ vin: z.string().refine((vin) => vin.length === 4_711) });
			const Cars = contract('cars', { version: 1, queries: { find: { input, output: z.int() } } });
			export default app('cars', [service(Cars, {}, () => ({ queries: { find: () => 1 } }))]);`,
		'idle.sim.ts': `import { simulation } from '@flotilla/simulator';
			export default simulation('idle', import.meta.resolve('./app.ts'), { forMs: 0 }, async () => {});`,
	};
	await inDirectory(files, async (directory) => {
		const few = ['sim', 'picky.ts', '--seeds', '1', '--jobs', '1'];
		const [usual, strict] = await Promise.all([
			flotilla(directory, ...few),
			flotilla(directory, ...few, '--strict'),
		]);
		assert.deepEqual([usual.code, strict.code], [0, 1], usual.stderr);
		assert.match(strict.stdout, /Nothing found, but no operation succeeded\n/);
		const idle = await flotilla(directory, 'sim', 'idle.sim.ts', '--seeds', '1', '--strict');
		assert.equal(idle.code, 1, idle.stderr);
		assert.match(idle.stdout, /no operation succeeded\. To generate calls/);
	});
});

test('--engine postgres skips the simulations that only run on SQLite, and fails if these are all', async () => {
	const files = {
		'plain.ts': `import { app, contract, service } from 'flotilla';
			export const appWith = (options) => app('plain', [service(contract('plain', { version: 1 }), options, () => ({}))]);
			export default appWith({});`,
		'lite.ts': `import { appWith } from './plain.ts';
			export default appWith({ database: { dialect: 'sqlite' }, migrations: [] });`,
		'all.sim.ts': `import { simulation } from '@flotilla/simulator';
			const of = (name, file, options) => simulation(name, import.meta.resolve(file), { forMs: 0, ...options }, async () => {});
			export default [of('lite', './lite.ts'), of('plain', './plain.ts'), of('group', './app.ts', { replicated: true })];`,
	};
	await inDirectory(files, async (directory) => {
		const few = ['sim', '--engine', 'postgres', '--seeds', '1', '--jobs', '1'];
		const [some, none] = await Promise.all([
			flotilla(directory, ...few),
			flotilla(directory, ...few, '--simulation', 'lite'),
		]);
		assert.equal(some.code, 0, some.stderr);
		assert.match(
			some.stderr,
			/Skipped 'lite'.* dialect 'sqlite'.*\nSkipped 'group'.* 'replicated'/,
		);
		assert.match(some.stdout, /^1 simulation, seed 1\n+1 run in/);
		assert.equal(none.code, 2);
		assert.match(none.stderr, /Skipped 'lite'.*No simulation can run on PostgreSQL/s);
		mkdirSync(join(directory, 'regressions'));
		const saved = JSON.stringify({ version: 1, simulation: 'lite', seed: 1 });
		writeFileSync(join(directory, 'regressions/lite.json'), saved);
		const earlier = await flotilla(directory, ...few, '--simulation', 'lite');
		assert.match(earlier.stdout, /after 1 earlier finding\n+1 run in/, earlier.stderr);
	});
});

test('Ctrl-C ends a batch with what it found so far; a reader that goes away ends it quietly', async () => {
	await inDirectory({ 'counter.sim.ts': simulationOf('counter') }, async (directory) => {
		const stopped = start(directory, 'sim', '--seeds', '100000');
		const unread = start(directory, 'sim', '--seeds', '100000', '--json');
		const results = Promise.all([ended(stopped), ended(unread)]);
		stopped.stdout?.once('data', () => stopped.kill('SIGINT'));
		unread.stdout?.once('data', () => unread.stdout?.destroy());
		const [interrupted, quiet] = await results;
		assert.equal(interrupted.code, 130);
		assert.match(
			interrupted.stdout,
			/Stopped after \d+ of 100,000 runs[\s\S]*Nothing found so far/,
		);
		assert.equal(quiet.code, 141);
		assert.equal(quiet.stderr, '');
	});
});
