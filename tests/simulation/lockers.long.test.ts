// The warnings recognise SQL by patterns, so they must be tried with the SQL of each query library.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Report, simulate } from '@flotilla/simulator';
import {
	briefWorkload,
	bugs,
	type Calls,
	calling,
	type Edit,
	namesOf,
	racingTopUps,
	run,
	twoLockers,
} from './passes/runs.ts';

const SEEDS_MAX = 8;

const apps = {
	templates: import.meta.resolve('./lockers/templates.ts'),
	drizzle: import.meta.resolve('./lockers/drizzle.ts'),
	kysely: import.meta.resolve('./lockers/kysely.ts'),
};

const staleCredit = 'suspected race in lockers@1/payFromStaleCredit';

const groups = [
	{
		exclude: ['rent', 'release', 'block', 'label'],
		expected: [
			'a transaction of lockers@1/tipFromVariable depends on its earlier run',
			staleCredit,
		],
	},
	{
		exclude: ['payFromStaleCredit', 'tipFromVariable', 'release'],
		expected: [
			'lockers on lockers@1/labelled seems to rely on the order',
			'suspected race in lockers@1/release',
		],
	},
] as const;

/** Runs seeds until they have given the expected warnings, and rejects any other. */
async function find(
	app: string,
	{ exclude, expected }: (typeof groups)[number],
): Promise<Report['stories']> {
	const workload = { calls: 60, exclude: exclude.map((name) => `lockers.${name}`) };
	const names = new Set<string>();
	const stories = {};
	for (let seed = 1; seed <= SEEDS_MAX && !expected.every((name) => names.has(name)); seed++) {
		const options = { seed, faults: ['point.delivery-late'], rerunTransactions: 0.25, entries: 1 };
		const report = await simulate(app, options, (world) => world.runWorkload(workload));
		assert.deepEqual(report.failures, []);
		for (const { name } of report.warnings) names.add(name);
		Object.assign(stories, report.stories);
	}
	assert.deepEqual([...names].sort(), expected);
	return stories;
}

for (const [library, app] of Object.entries(apps)) {
	test(`${library} on PostgreSQL: stale numbers are found, and a story shows them`, async () => {
		const story = (await find(app, groups[0]))[`warning: ${staleCredit}`] ?? [];
		const [read, write] = ['select', 'update'].map((verb) =>
			story.find(({ text }) => text.startsWith(verb)),
		);
		assert.match(read?.result ?? '', /"credit":\d/);
		assert.match(
			write?.text ?? '',
			/^update lockers set credit = \S+ where \(?id = \S+ and credit >= \S+$/,
		);
		assert.match(write?.source?.code ?? '', /update/);
	});

	test(`${library} on PostgreSQL: late writes are found, and correct upserts are not reported`, async () => {
		await find(app, groups[1]);
	});
}

/** Reaches all planted bugs of the app `passes` in one run, because a run on PostgreSQL is expensive. */
const usePasses: Calls = async (world) => {
	// From a workload on, the checks watch which columns a handler uses.
	await briefWorkload(world);
	await calling(
		['issue', 'ada', 'p-3'],
		['giveBack', 'ada', 'p-3'],
		['giveBack', 'ada', 'p-3'],
	)(world);
	await calling('enter', 'enter')(world);
	await twoLockers(world);
	await racingTopUps(world);
};

const bugsByWarning = {
	'gates on passes@1/entered ignores that a statement changed no row': bugs.secondCount,
	'passes@1/giveBack counts the same change twice': bugs.secondRefund,
	'suspected missing compensation in passes@1/rentLocker': bugs.keptFee,
	'suspected race in passes@1/topUp': bugs.oldBalance,
};

function onPostgresWith(library: string): readonly Edit[] {
	return [
		[
			"'./templates.ts';",
			`'./${library}.ts'; import { onPostgres } from '../postgres/on-postgres.ts';`,
		],
		["app('passes', [gates, passes])", "onPostgres(app('passes', [gates, passes]))"],
	];
}

for (const library of Object.keys(apps)) {
	test(`${library} on PostgreSQL: bugs about amounts are found`, async () => {
		const edits = [...onPostgresWith(library), ...Object.values(bugsByWarning)];
		assert.deepEqual(namesOf(await run(usePasses, edits)).sort(), Object.keys(bugsByWarning));
	});

	test(`${library} on PostgreSQL: correct amounts are not reported`, async () => {
		assert.deepEqual(namesOf(await run(usePasses, onPostgresWith(library))), []);
	});
}
