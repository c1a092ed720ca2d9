// The warnings depend on the form of a statement, so they must be tried with the SQL of each query library.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import type { Edit } from '../../edited.ts';
import { type Calls, namesOf } from '../../scenarios.ts';
import { bugs, calling, run, twoLockers } from '../passes/runs.ts';
import { Lockers } from './contracts.ts';

const SEEDS_MAX = 8;

const apps = {
	templates: import.meta.resolve('./templates.ts'),
	drizzle: import.meta.resolve('./drizzle.ts'),
	kysely: import.meta.resolve('./kysely.ts'),
};

const expected = [
	'a transaction of lockers@1/tipFromVariable depends on its earlier run',
	'suspected race in lockers@1/release',
];

for (const [library, app] of Object.entries(apps)) {
	test(`${library} on PostgreSQL: a story shows the numbers of a read and a write`, async () => {
		const { stories } = await simulate(
			app,
			{ seed: 1, faults: 'none', entries: 1 },
			async (world) => {
				world.always('nobody pays', 'lockers', 'select id from lockers where credit < 500');
				const lockers = world.client(Lockers);
				await lockers.pay({ ...(await lockers.add({})), amount: 5 });
			},
		);
		const [read, write] = ['select', 'update lockers set credit'].map((start) =>
			stories['always: nobody pays']?.find(({ text }) => text.startsWith(start)),
		);
		assert.match(read?.result ?? '', /"credit":\d/);
		assert.match(
			write?.text ?? '',
			/^update lockers set credit = \S+ where \(?id = \S+ and credit >= \S+$/,
		);
		assert.match(write?.source?.code ?? '', /update/);
	});

	test(`${library} on PostgreSQL: late writes and impure transactions are found, and nothing else`, async () => {
		const workload = { calls: 60, exclude: ['lockers.pay', 'lockers.release'] };
		const names = new Set<string>();
		for (let seed = 1; seed <= SEEDS_MAX && !expected.every((name) => names.has(name)); seed++) {
			const options = { seed, faults: 'none', rerunTransactions: 0.25 } as const;
			const report = await simulate(app, options, (world) => world.runWorkload(workload));
			assert.deepEqual(report.failures, []);
			for (const { name } of report.warnings) names.add(name);
		}
		assert.deepEqual([...names].sort(), expected);
	});
}

/** Reaches all planted bugs of the app `passes` in one run, because a run on PostgreSQL is expensive. */
const usePasses: Calls = async (world) => {
	await calling(
		['issue', 'ada', 'p-3'],
		['giveBack', 'ada', 'p-3'],
		['giveBack', 'ada', 'p-3'],
	)(world);
	await calling('enter', 'enter')(world);
	await twoLockers(world);
};

const bugsByWarning = {
	'gates on passes@1/entered ignores that a statement changed no row': bugs.secondCount,
	'passes@1/giveBack counts the same change twice': bugs.secondRefund,
	'suspected missing compensation in passes@1/rentLocker': bugs.keptFee,
};

function onPostgresWith(library: string): readonly Edit[] {
	return [
		[
			"'./templates.ts';",
			`'./${library}.ts'; import { onPostgres } from '../../platform/postgres/on-postgres.ts';`,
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
