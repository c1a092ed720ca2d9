import type { Plan } from './plan.ts';
import type { BenchSubject } from './subject.ts';

/** The description and the prerequisites of a file in benchmarks/results. */
export interface Chapter {
	/** The argument of `npm run bench --`. */
	readonly name: string;
	/** The subject and the conditions of the measurement, for the document; one paragraph each. */
	readonly about: readonly string[];
	/** Engines of scripts/engines.mjs that it measures if they are installed. */
	readonly engines?: readonly string[];
	/** Creates missing prerequisites once, before the subjects start. */
	readonly prepare?: () => void;
	/** Packages whose installed versions are listed with the results. */
	readonly packages: readonly string[];
	/** Returns the versions of other software, without what is not installed. */
	readonly otherVersions?: () => Promise<Readonly<Record<string, string | undefined>>>;
}

/** A benchmark of one operation. */
export interface Bench extends Chapter {
	/**
	 * The `import.meta.url` of the module that exports this as `bench`. Other processes load it
	 * again.
	 */
	readonly url: string;
	readonly unit: string;
	/** The numbers of concurrent callers; one row for each. */
	readonly concurrencies: readonly number[];
	readonly subjects: readonly BenchSubject[];
	/** The ids of the subjects that are Flotilla's, one for each group of subjects. */
	readonly own: readonly string[];
	readonly ratios: readonly Ratio[];
	/**
	 * Whether each subject ends before the next one starts, because idle ones would disturb it. By default
	 * their rounds are interleaved.
	 */
	readonly isSequential?: boolean;
	/** Overrides parts of `fullPlan`. */
	readonly plan?: Partial<Plan>;
	/** The unit of latencies in the table. Default: `us`. */
	readonly latencyUnit?: 'us' | 'ms';
	/** The title and the paragraphs of the table with observations, if the subjects make any. */
	readonly observed?: Section;
	/** The same for the table with counts. */
	readonly counted?: Section;
}

export interface Section {
	readonly title: string;
	readonly about: readonly string[];
}

/**
 * A ratio for the summary: the operations per second of `of` over those of `against`, or the
 * absolute number; or the CPU time per operation, the latency or the cold start of `against` over that of `of`.
 */
export interface Ratio {
	readonly name: string;
	/** The ids of two subjects. */
	readonly of: string;
	readonly against: string | number;
	readonly concurrency: number;
	/** The compared metric. Default: `value`. More is better in all cases. */
	readonly metric?: 'value' | 'cpuUsPerOp' | 'p50Ms' | 'p99Ms' | 'coldStartMs';
	/** The minimum that the budget requires, if there is one. */
	readonly atLeast?: number | undefined;
	/** A goal beyond the budget. The project does not promise it. */
	readonly aim?: number | undefined;
	/** Whether it is a rate such as orders a second, and no factor. Only for a ratio against a number, without a budget. */
	readonly isRate?: boolean;
}

/** The same benchmark with only the subjects that are Flotilla's. */
export function withoutPeers(bench: Bench): Bench {
	const subjects = bench.subjects.filter(({ subject }) => subject.startsWith('Flotilla'));
	return { ...bench, subjects };
}

/** The same benchmark with only the subjects whose name, such as `NestJS (one process)`, is wanted. */
export function withSubjects(isWanted: (name: string) => boolean, bench: Bench): Bench {
	return { ...bench, subjects: bench.subjects.filter((listed) => isWanted(nameOf(listed))) };
}

export function nameOf({ subject, variant }: Pick<BenchSubject, 'subject' | 'variant'>): string {
	return `${subject} (${variant})`;
}

/** The same benchmark with only the subjects of ratios that have a budget, if there are any. */
export function withBudgetsOnly(bench: Bench): Bench {
	const budgeted = bench.ratios.filter(({ atLeast }) => atLeast !== undefined);
	return budgeted.length === 0 ? bench : withSubjectsOf(budgeted, bench);
}

/** The same benchmark with only the subjects that these ratios compare. */
export function withSubjectsOf(ratios: readonly Ratio[], bench: Bench): Bench {
	const ids = new Set(ratios.flatMap(({ of, against }) => [of, against]));
	const isKept = (id: string | number): boolean => typeof id === 'number' || ids.has(id);
	return {
		...bench,
		subjects: bench.subjects.filter(({ id }) => isKept(id)),
		ratios: bench.ratios.filter(({ of, against }) => isKept(of) && isKept(against)),
	};
}
