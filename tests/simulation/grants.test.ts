// Bugs and commands that a blind trial with query libraries, generated ids and enums had missed.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Report, simulate } from '@flotilla/simulator';
import { type Edit, edited } from './edited.ts';
import { Faculty, Grants } from './grants/contracts.ts';
import { type Calls, namesOf } from './passes/runs.ts';
import { quiet } from './quiet.ts';

const app = import.meta.resolve('./grants/app.ts');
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

function run(calls: Calls, edits: readonly Edit[]): Promise<Report> {
	const options = { ...quiet, warnings: true, replacements: edited(app, edits) };
	return simulate(app, options, async (world) => {
		for (const email of ['ada@example.com', 'grace@example.com'])
			await world.client(Faculty, { principal }).appoint({ email });
		await world.sleep(3_000);
		await calls(world);
		await world.sleep(3_000);
	});
}

describe('the number after a `max`', () => {
	const reading = 'const { last } = await repo(t).lastSerial(applicant);';
	const early: readonly Edit[] = [
		[reading, ''],
		[
			'return await tx(',
			'const { last } = await read((t) => repo(t).lastSerial(applicant));\nreturn await tx(',
		],
	];
	const racing: Calls = (world) => {
		const grants = world.client(Grants, { principal });
		return Promise.all([1, 2, 3].map((pages) => grants.draft({ applicant: 1, pages })));
	};

	test('is stale although the transaction reads those rows again', async () => {
		const report = await run(racing, early);
		assert.deepEqual(namesOf(report), ['suspected race in grants@1/draft']);
		assert.match(report.warnings[0]?.message ?? '', /written .*app\.ts:\d+ .*repo\(t\)\.add\(/);
		assert.doesNotMatch(report.warnings[0]?.message ?? '', /new GrantRepository/);
	});

	test('is no problem if the transaction reads that column again', async () => {
		const sharing: Edit = [
			'Number(last) + 1',
			`Number((await db(t).selectFrom('grants').select('serial').where('applicantId', '=', applicant)
				.orderBy('serial', 'desc').executeTakeFirst())?.serial ?? 1)`,
		];
		assert.deepEqual(namesOf(await run(racing, [...early, sharing])), []);
	});

	test('is no problem if the transaction takes it from the rows that it has read', async () => {
		const recounting: Edit = ['Number(last) + 1', 'Math.max(Number(last), earlier.length) + 1'];
		assert.deepEqual(namesOf(await run(racing, [...early, recounting])), []);
	});
});

describe('a row that `read` gets from a repository', () => {
	/** Lets two calls of `remind` race, which resets a grant after a check. */
	function raceAfter(check: string, ...edits: readonly Edit[]): Promise<Report> {
		const handler = `{
			${check}
			await tx(async (t) => {
				await repo(t).member(1);
				return repo(t).saveState(grant, crypto.randomUUID());
			});
		},`;
		const racing: Calls = async (world) => {
			const grants = world.client(Grants, { principal });
			const { id: grant } = await grants.draft({ applicant: 1, pages: 1 });
			await Promise.all([1, 2, 3].map(() => grants.remind({ grant })));
		};
		return run(racing, [['void (await read((t) => repo(t).find(grant))),', handler], ...edits]);
	}
	const race = ['suspected race in grants@1/remind'];

	for (const method of ['find', 'load']) {
		test(`counts only with the columns that the handler uses, after \`${method}\``, async () => {
			const row = `(await read((t) => repo(t).${method}(grant)))`;
			assert.deepEqual(namesOf(await raceAfter(`if (!${row}) return;`)), []);
			assert.deepEqual(namesOf(await raceAfter(`if (${row}?.state !== 'draft') return;`)), race);
		});
	}

	test('counts only with those columns after an async callback, and beside an unrelated `then`', async () => {
		const unrelated: Edit = [
			'const migrationOf',
			'const rates = (url) => fetch(new URL(url)).then(String); // Never .then()\nconst migrationOf',
		];
		for (const work of [
			'async (t) => repo(t).find(grant)',
			'async (t) => await repo(t).load(grant)',
		])
			assert.deepEqual(
				namesOf(await raceAfter(`if (!(await read(${work}))) return;`, unrelated)),
				[],
			);
	});

	test('counts with all columns if other code may have checked it', async () => {
		for (const work of [
			'(t) => repo(t).loadDraft(grant)',
			'(t) => repo(t).pickDraft(grant)',
			'(t) => repo(t).checkDraft(grant)',
			'async (t) => Boolean(await repo(t).loadDraft(grant))',
			"(t) => repo(t).find(grant).then((row) => row?.state === 'draft' && row)",
			"async (t) => { const row = await repo(t).find(grant); return row?.state === 'draft' && row; }",
		])
			assert.deepEqual(namesOf(await raceAfter(`if (!(await read(${work}))) return;`)), race, work);
	});

	test('counts with all columns if a helper may have checked it in `then`', async () => {
		const helper: Edit = [
			'const migrationOf',
			"const draft = (t, id) => repo(t).find(id).then((row) => row?.state === 'draft' && row);\nconst migrationOf",
		];
		const check = 'if (!(await read((t) => draft(t, grant)))) return;';
		assert.deepEqual(namesOf(await raceAfter(check, helper)), race);
	});

	test('leads to the handler, also through a helper that others share', async () => {
		const helper: Edit = [
			'const migrationOf',
			'async function draft(t, id) {\nconst row = await repo(t).loadDraft(id);\nreturn row;\n}\nconst migrationOf',
		];
		const { warnings } = await raceAfter('await read((t) => draft(t, grant));', helper);
		const { message = '', place } = warnings[0] ?? {};
		assert.ok(message.includes(`from  ${place}  await read(`), message);
	});

	test('leads to the line that returns the write without `await`', async () => {
		const { warnings } = await raceAfter('await read((t) => repo(t).loadDraft(grant));');
		assert.match(
			warnings[0]?.message ?? '',
			/written .*repository\.ts.*\n +from .*app\.ts:\d+ +return repo\(t\)\.saveState/,
		);
	});
});

describe('a write of a query library', () => {
	const update = "db(t)\n.updateTable('members').set({ personId: 1 }).where('personId', '=', 1)";

	function runWith(code: string): Promise<Report> {
		return run(
			(world) => world.client(Grants, { principal }).remind({ grant: 1 }),
			[['void (await read((t) => repo(t).find(grant)))', `tx(async (t) => {\n${code}\n})`]],
		);
	}

	test('gets a warning if it is never executed', async () => {
		for (const code of [
			`await ${update};`,
			`if (grant > 0) ${update}\nawait repo(t).find(1)`,
			`const bound = repo(t);\n${update};\nawait bound.find(1);`,
		]) {
			const report = await runWith(code);
			assert.deepEqual(namesOf(report), ['grants@1/remind builds a write that it never executes']);
			assert.match(report.warnings[0]?.message ?? '', /built .*app\.ts:\d+ .*db\(t\)\.updateTable/);
		}
	});

	test('gets none if it is executed later, or its line never runs', async () => {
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
