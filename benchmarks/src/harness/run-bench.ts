// Each subject has its own process. In a shared process, the compiler could not optimise the
// harness and shared libraries for a single subject, the garbage of one subject would be collected
// in another's round, Moleculer would extend everybody's Promise.prototype, and memory and CPU time
// could not be separated. All processes run during all rounds, but only one works at a time, so
// that a temporary disturbance of the machine affects all subjects alike.
import { type Bench, nameOf } from './bench.ts';
import type { Absent, BenchResult, Findings } from './bench-result.ts';
import type { HeapBytes } from './heap-bytes.ts';
import { conditionsOf } from './machine.ts';
import type { Round } from './meter.ts';
import { type Measured, measuredOf, ratioOf } from './metrics.ts';
import type { Plan } from './plan.ts';
import type { BenchSubject, Footprint, Observation } from './subject.ts';
import { forkSubject, type SubjectChild } from './subject-child.ts';
import { metricsTable, plainText } from './table.ts';

/** The budgets of the request path are for this many callers. */
const HEAP_CALLERS_MAX = 64;

/** Receives the failure of a subject. If it returns, the run continues with the others. */
export type OnFailure = (error: Error) => void;

const rethrow: OnFailure = (error) => {
	throw error;
};

/**
 * A subject that fails before its proof has no results. One that fails afterwards keeps its timed rounds.
 *
 * @throws {Error} A subject does not work correctly, and `onFailure` is absent or throws.
 */
export async function runBench(
	bench: Bench,
	plan: Plan,
	onFailure = rethrow,
): Promise<BenchResult> {
	const conditions = await conditionsOf(bench);
	const present: BenchSubject[] = [];
	const absent: Absent[] = [];
	bench.prepare?.();
	for (const listed of bench.subjects) {
		const reason = listed.missing?.();
		if (reason === undefined) present.push(listed);
		else absent.push({ listed, reason });
	}
	const failures: string[] = [];
	const parts: Findings[] = [];
	for (const subjects of bench.isSequential ? present.map((listed) => [listed]) : [present]) {
		await using field = new Field((error) => {
			onFailure(error);
			failures.push(error.message);
		});
		for (const listed of subjects) await field.join(forkSubject(bench, listed, plan));
		parts.push(await examine(bench, plan, field));
	}
	const measured = parts.flatMap((part) => part.measured);
	const counts = parts.flatMap((part) => part.counts);
	const observations = parts.flatMap((part) => part.observations);
	const ratios: Record<string, number> = {};
	for (const ratio of bench.ratios) {
		const value = ratioOf(measured, ratio);
		if (value !== undefined) ratios[ratio.name] = value;
	}
	const comparison = { bench: bench.name, ratios, ...conditions };
	return { bench, plan, measured, absent, failures, comparison, counts, observations };
}

/** The subjects that run at the same time, and have not failed. */
class Field implements AsyncDisposable {
	readonly children = new Set<SubjectChild>();
	readonly #onFailure: OnFailure;

	constructor(onFailure: OnFailure) {
		this.#onFailure = onFailure;
	}

	join(child: SubjectChild): Promise<void> {
		this.children.add(child);
		return this.attempt(child, () => child.ask('start'));
	}

	/** Runs a step of a subject, unless it has failed. A failure stops it. */
	async attempt(child: SubjectChild, step: () => Promise<unknown>): Promise<void> {
		if (!this.children.has(child)) return;
		try {
			await step();
		} catch (error) {
			this.children.delete(child);
			await child.stop();
			this.#onFailure(error as Error);
		}
	}

	async each(step: (child: SubjectChild) => Promise<unknown>): Promise<void> {
		for (const child of this.children) await this.attempt(child, () => step(child));
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await Promise.all([...this.children].map((child) => child.stop()));
	}
}

async function examine(bench: Bench, plan: Plan, field: Field): Promise<Findings> {
	const timed = await measure(bench, plan, field);
	console.error(`${bench.name}: the timed rounds are over`);
	await field.each((child) => child.ask('prove'));
	const proven = new Set([...field.children].map(({ listed }) => listed.id));
	const measured = timed.filter(({ id }) => proven.has(id));
	// The rest takes minutes, in which the run may be interrupted.
	if (bench.observed !== undefined) console.error(plainText(metricsTable({ bench, measured })));
	const counts: Observation[] = [];
	const observations: Observation[] = [];
	await field.each(async (child) => {
		const { subject, variant } = child.listed;
		for (const row of await child.ask('count')) counts.push({ subject, variant, ...row });
		const observation = await child.ask('observe');
		if (observation !== undefined) observations.push({ subject, variant, ...observation });
		await child.ask('close');
	});
	return { measured, counts, observations };
}

async function measure(bench: Bench, plan: Plan, field: Field): Promise<readonly Measured[]> {
	// Subjects that are compared with each other run in sequence.
	const series = bench.concurrencies.flatMap((concurrency) =>
		[...field.children].map((child) => ({ child, concurrency, rounds: [] as Round[] })),
	);
	const footprints = new Map<SubjectChild, Footprint | undefined>();
	const warmUps = new Map<SubjectChild, number>();
	await field.each(async (child) => {
		console.error(`${bench.name}: warming up ${nameOf(child.listed)}`);
		const wanted = Math.min(plan.warmUpOperations ?? 0, child.listed.warmUpOperations ?? Infinity);
		const callers = Math.max(...bench.concurrencies);
		warmUps.set(child, await child.ask('warmUpBy', callers, wanted, plan.warmUpLimitMs));
	});
	for (const { child, concurrency } of series) {
		await field.attempt(child, () => child.ask('warmUp', concurrency, plan.warmUpMs));
	}
	for (let round = 0; round < plan.rounds; round++) {
		console.error(`${bench.name}: round ${round + 1} of ${plan.rounds}`);
		// Every other round runs in reverse order, so that the neighbours change.
		for (const { child, concurrency, rounds } of round % 2 === 0 ? series : series.toReversed()) {
			await field.attempt(child, async () => {
				if (plan.leadInMs !== undefined) await child.ask('warmUp', concurrency, plan.leadInMs);
				const measured = await child.ask('round', concurrency, plan.roundMs);
				rounds.push(measured.round);
				footprints.set(child, measured.footprint);
			});
		}
	}
	const most = Math.max(...bench.concurrencies.filter((callers) => callers <= HEAP_CALLERS_MAX));
	const heaps = new Map<SubjectChild, HeapBytes | undefined>();
	await field.each(async (child) => {
		if (plan.heapRoundMs === undefined) return;
		if (plan.leadInMs !== undefined) await child.ask('warmUp', most, plan.leadInMs);
		heaps.set(child, await child.ask('heapRound', most, plan.heapRoundMs));
	});
	const isCut = plan.warmUpLimitMs !== undefined && plan.warmUpOperations !== undefined;
	return series
		.filter(({ child }) => field.children.has(child))
		.map(({ child, concurrency, rounds }) =>
			measuredOf(bench, child.listed, concurrency, rounds, {
				...footprints.get(child),
				...(concurrency === most && heaps.get(child)),
				...(isCut && { warmUpOperations: warmUps.get(child) ?? 0 }),
			}),
		);
}
