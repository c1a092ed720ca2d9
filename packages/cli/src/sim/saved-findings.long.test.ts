// Saved findings outlive renames, moves and edits. None may be lost or ignored without a word.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { flotilla, inDirectory } from './testing-command.ts';

const app = `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
const Bank = contract('bank', { version: 1, commands: { take: { input: z.object({ amount: z.int().min(1).max(9) }) } } });
const migrations = [{ name: '0001', sql: 'create table till (balance bigint); insert into till values (0);' }];
export default app('bank', [service(Bank, { migrations }, ({ tx }) => ({
	commands: { take: () => tx(async (t) => void (await t.run\`update till set balance = balance - 1\`)) },
}))]);
`;
const fixed = app.replace('balance - 1', '0');

const rules = `
import { simulation } from '@flotilla/simulator';
export default simulation('rules', import.meta.resolve('./app.ts'), {}, async (world) => {
	world.always('no overdraft', 'bank', 'select * from till where balance < 0');
	await world.runWorkload({ calls: 3 });
});
`;

const call = { id: 1, operation: 'bank.take', idempotencyKey: 'k', startMs: 0 };
const regression = (changes: object = {}): string =>
	JSON.stringify({
		version: 2,
		simulation: 'rules',
		seed: 1,
		only: [],
		found: { kind: 'always', name: 'no overdraft', message: '' },
		calls: [{ ...call, input: { amount: 1 } }],
		...changes,
	});

/** Runs one seed in a project with the fixed app, and saved findings by their file names. */
async function simWith(
	files: Record<string, string>,
	saved: Record<string, string>,
	...words: readonly string[]
) {
	let result!: Awaited<ReturnType<typeof flotilla>>;
	await inDirectory({ 'app.ts': fixed, 'rules.sim.ts': rules, ...files }, async (directory) => {
		mkdirSync(join(directory, 'regressions'));
		for (const [name, text] of Object.entries(saved))
			writeFileSync(join(directory, 'regressions', name), text);
		result = await flotilla(directory, 'sim', ...words, ...oneSeed);
	});
	return result;
}

const oneSeed = ['--seeds', '1', '--faults', 'none', '--jobs', '1'];

test('a saved finding of a check that no longer exists is replayed, and passes', async () => {
	const saved = (name: string) => regression({ found: { kind: 'warning', name, message: '' } });
	const { code, stdout, stderr } = await simWith(
		{},
		{
			'event.json': saved('bank@1/take does not emit bank@1/taken'),
			'order.json': saved('bank@1/take seems to rely on the order'),
		},
		'--strict',
	);
	assert.equal(code, 0, stdout + stderr);
	assert.match(stdout + stderr, /after 2 earlier findings/);
});

test('a new bug does not replace the file of a fixed one that broke the same invariant', async () => {
	await inDirectory({ 'app.ts': app, 'rules.sim.ts': rules }, async (directory) => {
		const regressions = join(directory, 'regressions');
		const saved = () =>
			readdirSync(regressions).map((name) => readFileSync(join(regressions, name), 'utf8'));
		const { stderr } = await flotilla(directory, 'sim', ...oneSeed);
		assert.doesNotMatch(stderr, /was not replayed/);
		const [first] = saved();
		writeFileSync(join(directory, 'app.ts'), app.replaceAll('take', 'fee'));
		for (const round of [1, 2]) {
			await flotilla(directory, 'sim', '--seed', '1', ...oneSeed);
			assert.equal(saved().length, 2, `round ${round}`);
			assert.ok(saved().includes(first as string));
		}
	});
});

test('a finding keeps its calls although the example of a schema has an undeclared field', async () => {
	const examples = '.meta({ examples: [{ amount: 1, note: "a" }] })';
	const files = {
		'app.ts': app.replace('max(9) })', `max(9) })${examples}`),
		'rules.sim.ts': rules,
	};
	await inDirectory(files, async (directory) => {
		const { stdout } = await flotilla(directory, 'sim', ...oneSeed);
		assert.match(stdout, /reproduces? it:\n.*bank\.take \{"amount":1\}/);
	});
});

const definedInTest = (name: string): string =>
	`import { simTest } from '@flotilla/simulator'; simTest(${name}, app, { regressions }, scenario);`;

test('a file that no simulation replays is named', async () => {
	const saved = {
		'old.json': regression({ simulation: 'former' }),
		'own.json': regression(),
		'tested.json': regression({ simulation: 'in a test' }),
	};
	const files = { 'app.test.ts': definedInTest("'in a test'") };
	const { code, stderr } = await simWith(files, saved);
	assert.equal(code, 0);
	assert.match(stderr, /regressions\/old\.json was not replayed.*'former'/);
	assert.doesNotMatch(stderr, /own\.json|tested\.json/);
});

test('with --strict, a file that has lost its simulation fails the run, unlike that of another app', async () => {
	const former = { 'old.json': regression({ simulation: 'former' }) };
	assert.equal((await simWith({}, former, '--strict')).code, 1);
	const other = { 'a.json': regression({ simulation: 'generated workload', module: 'other.ts' }) };
	const { code, stdout, stderr } = await simWith({ 'other.ts': fixed }, other, '--strict');
	assert.equal(code, 0, stdout);
	assert.match(stderr, /a\.json was not replayed: it belongs to other\.ts/);
});

test('a run of one file names the lost findings beside it, but not those of other files', async () => {
	const files = { 'other.sim.ts': rules.replace("'rules'", "'other'") };
	const saved = {
		'old.json': regression({ simulation: 'former' }),
		'other.json': regression({ simulation: 'other' }),
	};
	const { code, stderr } = await simWith(files, saved, 'rules.sim.ts', '--strict');
	assert.equal(code, 1);
	assert.match(stderr, /regressions\/old\.json was not replayed.*'former'/);
	assert.doesNotMatch(stderr, /other\.json/);
});

test('--strict does not fail for a file that a test may replay', async () => {
	const files = { 'test/rush.test.ts': definedInTest('name'), 'pictures/a.test.ts/a.png': '' };
	const { code, stderr } = await simWith(
		files,
		{ 'a.json': regression({ simulation: 'rush' }) },
		'--strict',
	);
	assert.equal(code, 0, stderr);
	assert.match(stderr, /a\.json was not replayed/);
});

test('a finding follows its simulation to another file', async () => {
	const moved = { 'a.json': regression({ module: 'app.ts' }) };
	assert.doesNotMatch((await simWith({}, moved)).stderr, /was not replayed/);
});

test('an app does not replay the findings of another one in its directory', async () => {
	const saved = { 'a.json': regression({ simulation: 'generated workload', module: 'app.ts' }) };
	const other = { 'other.ts': fixed.replaceAll('take', 'give') };
	const { code, stdout } = await simWith(other, saved, 'other.ts');
	assert.equal(code, 0, stdout);
});

test('saved calls outlive the version in their focus, and other stale options name their file', async () => {
	const focus = 'bank@0/take';
	const passed = await simWith({}, { 'a.json': regression({ focus }) });
	assert.equal(passed.code, 0, passed.stderr);
	const rejected = await simWith({}, { 'a.json': regression({ focus, calls: undefined }) });
	assert.match(rejected.stderr, /with the saved finding \S*regressions\/a\.json: 'focus' is/);
});

test('all files that test nothing any more are named, as replays that fail in another way', async () => {
	const stale = regression({ calls: [{ ...call, input: { amount: 1, cents: 5 } }] });
	const { code, stdout } = await simWith({}, { 'a.json': stale, 'b.json': stale });
	assert.equal(code, 1);
	assert.match(stdout, /no longer fits the app \(its input has no field 'cents'\)/);
	assert.match(stdout, /replay of regressions\/a\.json, which was saved for another failure/);
	assert.match(stdout, /1 finding\n.*regressions\/a\.json, regressions\/b\.json/);
});

test('saved calls fail if their scenario no longer sends them', async () => {
	const idle = { 'rules.sim.ts': rules.replace('await world.runWorkload({ calls: 3 });', '') };
	const { stdout } = await simWith(idle, { 'a.json': regression() });
	assert.match(stdout, /no longer calls `runWorkload`, so the saved calls were not replayed/);
});

test('a mistake in a scenario leaves no regression', async () => {
	for (const [original, typo] of [
		['where balance', 'where balnace'],
		["'bank'", "'bnak'"],
	] as const) {
		const files = { 'app.ts': fixed, 'rules.sim.ts': rules.replace(original, typo) };
		await inDirectory(files, async (directory) => {
			const { code } = await flotilla(directory, 'sim', ...oneSeed);
			assert.equal(code, 1);
			assert.ok(!existsSync(join(directory, 'regressions')), typo);
		});
	}
});

test('a finding is printed and its regression saved, although its page cannot be', async () => {
	const files = { 'app.ts': app, 'rules.sim.ts': rules, '.flotilla': 'a file' };
	await inDirectory(files, async (directory) => {
		const { code, stdout, stderr } = await flotilla(directory, 'sim', ...oneSeed);
		assert.equal(code, 1);
		assert.match(stdout, /always: no overdraft[\s\S]*Replay: +npx flotilla sim regressions\//);
		assert.match(stderr, /A file of the finding 'no overdraft' was not saved: ENOTDIR/);
	});
});
