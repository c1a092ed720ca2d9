// Model-written bugs and commands that are hard to reach, with query libraries, generated ids and enums.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Report, type SimulateOptions, simulate } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { type Calls, namesOf } from '../../scenarios.ts';
import { Faculty, Grants } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const principal = { subject: 'ada', issuer: 'test', scopes: ['user'] };

describe('a workload for an app with numeric ids under any names', async () => {
	const reports: Report[] = [];
	for (const seed of [1, 2, 3])
		reports.push(await simulate(app, { ...quiet, seed, entries: 1 }, (one) => one.runWorkload()));
	const callsOf = (name: string) =>
		reports.flatMap(({ script }) => script?.calls ?? []).filter((one) => one.operation === name);
	const successesOf = (name: string) => callsOf(name).filter(({ response }) => response === 'ok');

	test('finds nothing in the correct app', () => {
		assert.deepEqual(reports.flatMap(namesOf), []);
	});

	test('takes many rows to the end of their process', () => {
		assert.ok(successesOf('grants.pay').length >= 10);
	});

	test('learns that a new person needs a new email address', () => {
		// Otherwise about a quarter of the calls succeed. Races and imitations still repeat an address.
		assert.ok(successesOf('faculty.appoint').length > 0.4 * callsOf('faculty.appoint').length);
	});

	test('links the ids to their responses, so that calls can be left out', () => {
		for (const { links = [] } of successesOf('grants.pay'))
			assert.deepEqual(
				links.map(({ from, to }) => [from, to]),
				[[['id'], ['input', 'grant']]],
			);
	});

	test('does not take an amount for an id', () => {
		const linked = callsOf('grants.draft').flatMap(({ links = [] }) =>
			links.map(({ to }) => to[1]),
		);
		assert.deepEqual([...new Set(linked)], ['applicant']);
	});
});

function run(
	calls: Calls,
	edits: readonly Edit[],
	more: Partial<SimulateOptions> = {},
): Promise<Report> {
	const options = { ...quiet, warnings: true, replacements: edited(app, edits), ...more };
	return simulate(app, options, async (world) => {
		for (const email of ['ada@example.com', 'grace@example.com'])
			await world.client(Faculty, { principal }).appoint({ email });
		await world.sleep(3_000);
		await calls(world);
		await world.sleep(3_000);
	});
}

test('a story leads to the line that returns a write without `await`', async () => {
	const saving: Edit = [
		'void (await read((t) => repo(t).find(grant))),',
		`tx(async (t) => {
			await repo(t).member(1);
			return repo(t).saveState(grant, 'lost');
		}),`,
	];
	const calls: Calls = async (world) => {
		world.always('none is lost', 'grants', "select id from grants where state = 'lost'");
		const grants = world.client(Grants, { principal });
		const { id: grant } = await grants.draft({ applicant: 1, pages: 1 });
		await grants.remind({ grant });
	};
	const [story = []] = Object.values((await run(calls, [saving], { entries: 1 })).stories);
	const write = story.find(({ text }) => text.startsWith('update'));
	assert.match(write?.source?.place ?? '', /repository\.ts/);
	assert.match(write?.caller?.code ?? '', /return repo\(t\)\.saveState/);
});

describe('a write of a query library', () => {
	const update = "db(t)\n.updateTable('members').set({ personId: 1 }).where('personId', '=', 1)";

	function runWith(code: string): Promise<Report> {
		return run(
			async (world) => {
				await world.client(Grants, { principal }).remind({ grant: 1 });
				// Only a generated workload fails for a built-in check.
				await world.runWorkload({ calls: 1, exclude: ['grants.remind'] });
			},
			[['void (await read((t) => repo(t).find(grant)))', `tx(async (t) => {\n${code}\n})`]],
		);
	}

	test('fails the run if it is never executed', async () => {
		for (const code of [
			`await ${update};`,
			`if (grant > 0) ${update}\nawait repo(t).find(1)`,
			`const bound = repo(t);\n${update};\nawait bound.find(1);`,
		]) {
			const report = await runWith(code);
			assert.deepEqual(namesOf(report), ['grants@1/remind builds a write that it never executes']);
			assert.match(report.failures[0]?.message ?? '', /built .*app\.ts:\d+ .*db\(t\)\.updateTable/);
		}
	});

	test('is no problem if it is executed later, or its line never runs', async () => {
		for (const code of [
			`await ${update}.execute();`,
			`const query =\n${update};\nawait repo(t).find(1);\nawait query.execute();`,
			`const all = [\n${update},\n${update}\n];\nfor (const one of all) await one.execute();`,
			`if (grant < 0) ${update};\nawait repo(t).find(1);`,
		])
			assert.deepEqual(namesOf(await runWith(code)), [], code);
	});
});

test('a rejection of a library that nothing awaits shows its cause, and no frame of the simulator', async () => {
	const failing =
		"void Promise.reject(Object.assign(new Error('Failed query', { cause: new Error('closed') }), { stack: STACK }))";
	const frames = [import.meta.resolve('kysely'), import.meta.resolve('@flotilla/simulator')];
	const stack = JSON.stringify(
		['Error', ...frames.map((url) => `    at run (${url}:1:1)`)].join('\n'),
	);
	const { failures } = await run(
		(world) => world.client(Grants, { principal }).remind({ grant: 1 }),
		[['void (await read((t) => repo(t).find(grant)))', failing.replace('STACK', stack)]],
	);
	assert.match(failures[0]?.message ?? '', /Failed query\nCaused by: closed\n.*\n +at .*kysely.*$/);
});
