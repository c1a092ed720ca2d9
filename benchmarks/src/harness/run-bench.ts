// Each subject has its own process. In a shared process, the compiler could not optimise the
// harness and shared libraries for a single subject, the garbage of one subject would be collected
// in another's round, Moleculer would extend everybody's Promise.prototype, and memory and CPU time
// could not be separated. All processes run during all rounds, but only one works at a time, so
// that a temporary disturbance of the machine affects all subjects alike.
import type { Bench } from './bench.ts';
import type { HeapBytes } from './heap-bytes.ts';
import { installedVersions, machineText } from './machine.ts';
import type { Round } from './meter.ts';
import { type Comparison, type Measured, measuredOf, ratioOf } from './metrics.ts';
import type { Plan } from './plan.ts';
import type { BenchSubject, Footprint, Observation } from './subject.ts';
import { forkSubject, type SubjectChild } from './subject-child.ts';

/** The budgets of the request path are for this many callers. */
const HEAP_CALLERS_MAX = 64;

export interface BenchResult extends Findings {
	readonly bench: Bench;
	readonly plan: Plan;
	/** The subjects that could not take part, and the reasons. */
	readonly absent: readonly Absent[];
	readonly comparison: Comparison;
}

interface Findings {
	readonly measured: readonly Measured[];
	/** The counts and the observations of the subjects, with their names. */
	readonly counts: readonly Observation[];
	readonly observations: readonly Observation[];
}

export interface Absent {
	readonly listed: BenchSubject;
	readonly reason: string;
}

/** @throws {Error} A subject does not work correctly. There are no results then. */
export async function runBench(bench: Bench, plan: Plan): Promise<BenchResult> {
	const machine = await machineText();
	const date = new Date().toISOString();
	const present: BenchSubject[] = [];
	const absent: Absent[] = [];
	bench.prepare?.();
	for (const listed of bench.subjects) {
		const reason = listed.missing?.();
		if (reason === undefined) present.push(listed);
		else absent.push({ listed, reason });
	}
	const parts: Findings[] = [];
	for (const subjects of bench.isSequential ? present.map((listed) => [listed]) : [present]) {
		parts.push(await runTogether(bench, plan, subjects));
	}
	const measured = parts.flatMap((part) => part.measured);
	const counts = parts.flatMap((part) => part.counts);
	const observations = parts.flatMap((part) => part.observations);
	const ratios: Record<string, number> = {};
	for (const ratio of bench.ratios) {
		const value = ratioOf(measured, ratio);
		if (value !== undefined) ratios[ratio.name] = value;
	}
	const versions = await versionsOf(bench);
	const comparison = { bench: bench.name, ratios, machine, versions, date };
	return { bench, plan, measured, absent, comparison, counts, observations };
}

async function runTogether(
	bench: Bench,
	plan: Plan,
	subjects: readonly BenchSubject[],
): Promise<Findings> {
	const children: SubjectChild[] = [];
	try {
		for (const listed of subjects) {
			children.push(forkSubject(bench, listed, plan));
			await children.at(-1)?.ask('start');
		}
		const measured = await measure(bench, plan, children);
		console.error(`${bench.name}: the timed rounds are over`);
		const counts: Observation[] = [];
		const observations: Observation[] = [];
		for (const child of children) {
			const { subject, variant } = child.listed;
			await child.ask('prove');
			for (const row of await child.ask('count')) counts.push({ subject, variant, ...row });
			const observation = await child.ask('observe');
			if (observation !== undefined) observations.push({ subject, variant, ...observation });
			await child.ask('close');
		}
		return { measured, counts, observations };
	} finally {
		await Promise.all(children.map((child) => child.stop()));
	}
}

async function versionsOf(bench: Bench): Promise<Record<string, string>> {
	const versions = installedVersions(bench.packages);
	for (const [name, version] of Object.entries((await bench.otherVersions?.()) ?? {})) {
		if (version !== undefined) versions[name] = version;
	}
	return versions;
}

async function measure(
	bench: Bench,
	plan: Plan,
	children: readonly SubjectChild[],
): Promise<readonly Measured[]> {
	// Subjects that are compared with each other run in sequence.
	const series = bench.concurrencies.flatMap((concurrency) =>
		children.map((child) => ({ child, concurrency, rounds: [] as Round[] })),
	);
	const footprints = new Map<SubjectChild, Footprint | undefined>();
	for (const child of children) {
		console.error(`${bench.name}: warming up ${child.listed.subject} (${child.listed.variant})`);
		await child.ask('warmUpBy', Math.max(...bench.concurrencies), plan.warmUpOperations ?? 0);
	}
	for (const { child, concurrency } of series)
		await child.ask('warmUp', concurrency, plan.warmUpMs);
	for (let round = 0; round < plan.rounds; round++) {
		console.error(`${bench.name}: round ${round + 1} of ${plan.rounds}`);
		// Every other round runs in reverse order, so that the neighbours change.
		for (const { child, concurrency, rounds } of round % 2 === 0 ? series : series.toReversed()) {
			if (plan.leadInMs !== undefined) await child.ask('warmUp', concurrency, plan.leadInMs);
			const measured = await child.ask('round', concurrency, plan.roundMs);
			rounds.push(measured.round);
			footprints.set(child, measured.footprint);
		}
	}
	const most = Math.max(...bench.concurrencies.filter((callers) => callers <= HEAP_CALLERS_MAX));
	const heaps = new Map<SubjectChild, HeapBytes | undefined>();
	for (const child of children) {
		if (plan.heapRoundMs === undefined) break;
		if (plan.leadInMs !== undefined) await child.ask('warmUp', most, plan.leadInMs);
		heaps.set(child, await child.ask('heapRound', most, plan.heapRoundMs));
	}
	return series.map(({ child, concurrency, rounds }) =>
		measuredOf(bench, child.listed, concurrency, rounds, {
			...footprints.get(child),
			...(concurrency === most && heaps.get(child)),
		}),
	);
}
