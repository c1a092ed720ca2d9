// `npm run soak -- blind`: plants each bug of this directory, and prints the tables of results.md.
// It fails if an app without a bug has an anomaly, or if the oracles find too few of the concurrent bugs.
// Arguments select bugs or apps by name. --print shows the findings.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { type Bug, bugs } from './bugs.ts';
import { heldOutBugs } from './held-out-bugs.ts';
import { type Hunt, hunt, huntWithInvariants } from './hunt.ts';
import { laterBugs } from './later-bugs.ts';

interface Subject {
	readonly app: string;
	readonly bug?: Bug;
}

interface Result {
	/** With the names of the app, and with meaningless ones. */
	readonly hunts: readonly Hunt[];
	readonly withInvariants: string | undefined;
}

/** `flotilla sim` searches after these seeds. To save time, only a concurrent bug gets the second. */
const SEEDS = [1, 11];
const SEEDS_WITH_INVARIANTS = [1, 2, 3, 4, 5];
const REQUIRED = { share: 19 / 24, cpuSeconds: 60 };

if (process.send === undefined) await printTables();
else process.on('message', async (subject: Subject) => process.send?.(await resultOf(subject)));

async function resultOf({ app, bug }: Subject): Promise<Result> {
	const seeds = bug?.isConcurrent ? SEEDS : SEEDS.slice(0, 1);
	const hunts = await Array.fromAsync([false, true], (isRenamed) =>
		hunt({ app, bug, isRenamed }, seeds),
	);
	const needsInvariants = bug !== undefined && !bug.isConcurrent && !hunts[0]?.anomaly;
	const withInvariants = needsInvariants
		? await huntWithInvariants(bug, SEEDS_WITH_INVARIANTS)
		: undefined;
	return { hunts, withInvariants };
}

/** Each core gets a process that runs one subject at a time, so that its CPU time is that of the subject. */
async function resultsOf(subjects: readonly Subject[]): Promise<ReadonlyMap<Subject, Result>> {
	const results = new Map<Subject, Result>();
	const queue = subjects.values();
	const lane = async (): Promise<void> => {
		const child = fork(import.meta.filename);
		const ended = once(child, 'exit');
		using _ = { [Symbol.dispose]: () => child.kill() };
		for (const subject of queue) {
			child.send(subject);
			const [result] = await Promise.race([once(child, 'message'), ended]);
			if (typeof result !== 'object') throw new Error(`${nameOf(subject)} could not be run.`);
			results.set(subject, result);
			console.error(rowOf(subject, result));
		}
	};
	await Promise.all(Array.from({ length: availableParallelism() }, lane));
	return results;
}

async function printTables(): Promise<void> {
	const { values, positionals } = parseArgs({
		options: { print: { type: 'boolean' } },
		allowPositionals: true,
	});
	const all = [...bugs, ...laterBugs, ...heldOutBugs].map((bug) => ({ app: bug.app, bug }));
	const chosen = (subjects: readonly Subject[]): readonly Subject[] =>
		subjects.filter(
			(one) =>
				positionals.length === 0 ||
				[one.app, nameOf(one)].some((name) => positionals.includes(name)),
		);
	const correct = chosen([...new Set(all.map(({ app }) => app))].map((app) => ({ app })));
	const concurrent = chosen(all.filter(({ bug }) => bug.isConcurrent));
	const sequential = chosen(all.filter(({ bug }) => !bug.isConcurrent));
	const results = await resultsOf([...correct, ...concurrent, ...sequential]);
	const huntsOf = (subjects: readonly Subject[]): readonly Hunt[] =>
		subjects.flatMap((one) => results.get(one)?.hunts ?? []);

	for (const [title, subjects] of Object.entries({
		'Correct apps': correct,
		'Concurrent bugs': concurrent,
		'Sequential bugs': sequential,
	})) {
		const counts = [0, 1].map(
			(naming) => subjects.filter((one) => isFound(results.get(one)?.hunts[naming])).length,
		);
		console.log(
			`\n## ${title}\n\n| name | own names | meaningless names | finding |\n|---|---|---|---|`,
		);
		for (const subject of subjects) console.log(rowOf(subject, results.get(subject) as Result));
		console.log(`| **anomalies in ${subjects.length}** | **${counts[0]}** | **${counts[1]}** | |`);
		if (subjects === concurrent && Math.min(...counts) < REQUIRED.share * subjects.length)
			process.exitCode = 1;
	}
	if (huntsOf(correct).some(({ anomaly }) => anomaly)) process.exitCode = 1;
	for (const { anomaly } of values.print ? huntsOf([...results.keys()]) : [])
		if (anomaly) console.log(`\n${anomaly.name}\n${anomaly.message}`);
}

function isFound(one: Hunt | undefined): boolean {
	return one?.anomaly !== undefined && one.cpuSeconds <= REQUIRED.cpuSeconds;
}

function nameOf({ app, bug }: Subject): string {
	return bug?.name ?? app;
}

function rowOf(subject: Subject, { hunts, withInvariants }: Result): string {
	const cells = hunts.map(
		({ anomaly, schedules, cpuSeconds }) =>
			`${anomaly ? '**fails**' : 'passes'}, ${schedules} in ${Math.ceil(cpuSeconds)} s`,
	);
	const name = hunts[0]?.anomaly?.name;
	const finding = name
		? `\`${name}\``
		: withInvariants
			? `with invariants: \`${withInvariants}\``
			: '';
	return `| ${nameOf(subject)} | ${cells.join(' | ')} | ${finding} |`;
}
