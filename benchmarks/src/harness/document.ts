import type { Bench, Section } from './bench.ts';
import { chartOf, type Summary } from './chart.ts';
import { headlineOf } from './headline.ts';
import { fullPlan } from './plan.ts';
import type { BenchResult } from './run-bench.ts';
import type { Observation } from './subject.ts';
import {
	losses,
	markdown,
	metricsTable,
	observationsTable,
	ratiosTable,
	savings,
} from './table.ts';

/**
 * Makes docs/reference/benchmarks.md with a new chapter for one result.
 *
 * @param page The page so far. Its chapters of other benchmarks stay.
 * @param names The names of all benchmarks, in the order of the chapters.
 */
export function documentText(
	result: BenchResult,
	page = '',
	names: readonly string[] = [result.bench.name],
): string {
	const kept = chaptersOf(page);
	const chapters = names.flatMap((name) =>
		name === result.bench.name
			? chapter(result).join('\n\n')
			: kept.filter((text) => text.startsWith(`## ${name}\n`)),
	);
	return `${[...opening(chapters), ...chapters].join('\n\n')}\n`;
}

export const resultsPathOf = ({ name }: Bench): string => `benchmarks/results/${name}.md`;

/** Makes the file with the measurements from which the ratios of a chapter come. */
export function resultsText(result: BenchResult): string {
	const { name } = result.bench;
	const link = `[The chapter](../../docs/reference/benchmarks.md#${name}) has the method and the ratios.`;
	return `${[`# ${name}`, link, conditions(result), markdown(metricsTable(result))].join('\n\n')}\n`;
}

function chaptersOf(page: string): string[] {
	return page.trimEnd().split(/\n\n(?=## )/);
}

/** Draws the picture at the top of a page. */
export function chartOfPage(page: string): string {
	return chartOf(chaptersOf(page).flatMap(summaryOf));
}

function opening(chapters: readonly string[]): string[] {
	const headline = headlineOf(chapters.join('\n'));
	return [
		'# Benchmarks',
		...(headline === undefined
			? []
			: [
					'[The same shop](#checkout) on three frameworks, on PostgreSQL, with a process for each service and 16 customers:',
					headline,
				]),
		'## At a glance',
		'Each chapter compares Flotilla with its peers, and a budget is the ratio that we want. More is better. This is the ratio of each chapter that is furthest below its budget, or nearest to it:',
		'![The weakest ratio of each chapter, and its budget](../pictures/benchmarks.svg)',
		markdown({
			head: ['chapter', 'budgets met', 'weakest ratio', 'measured', 'budget'],
			isNumber: [false, true, false, true, true],
			rows: chapters.flatMap(summaryOf).map(rowOf),
		}),
		'The rest of this page has the details.',
		'## How it is measured',
		'Each chapter shows Flotilla beside its peers, measured in one run of one command, which also wrote the chapter:',
		'```sh\nnpm run bench -- NAME --write   # or all\n```',
		'Absolute numbers belong to one machine in one minute, so do not compare them between chapters. Only the ratios carry over to another machine, and only roughly: run the command on yours.',
		[
			`- Every subject runs in its own process, so that neither the just-in-time compiler nor the collector mixes them up. The processes stand ready together and work one at a time: ${planText({})}, interleaved, every other round in reverse order. Where a chapter wants another plan, it says so.`,
			'- Each operation has a different input, each result is checked, and after each round the handler must have run exactly once for each operation. Otherwise no numbers are reported.',
			'- After the last round each variant proves that what its name promises was in force, by calls that it must reject, cut off or repeat, and by counting the spans and metrics of the rounds.',
			'- Throughput is the median of the rounds, with the slowest and the fastest beside it. Percentiles come from operations sampled about every 0.1 ms. CPU is all of the process, with its compiler and collector threads, over all rounds together. RSS is the most after any round, and both numbers of callers share a process. The event loop turns at least every 5 ms.',
			'- Allocated and promoted bytes are those of the JavaScript heaps of all measured Node processes, in one further round with the most callers up to 64. Promoted bytes have outlived two collections of the young generation. Allocated bytes hardly depend on the machine or its load; promoted bytes can differ fourfold between runs.',
			'- Where a subject serves HTTP, that process generates the load: one client for all of them, on bare sockets, a connection kept alive for each caller. Its own work is not counted. CPU and RSS are then those of the processes that serve, all of them: every service, the gateway, every worker of nginx, every process of the database server. Shared pages count in each process, so RSS is an upper bound.',
		].join('\n'),
	];
}

/** Sums up the text of a chapter, which an earlier run may have written. A chapter without budgets has no row. */
function summaryOf(text: string): Summary[] {
	const ratios = [...text.matchAll(/^\| (.+) \| ([\d.]+)x \| ([\d.]+)x \| (met|missed) \|$/gm)];
	const share = ([, , measured, budget]: string[]): number => Number(measured) / Number(budget);
	const [weakest] = ratios.toSorted((one, other) => share(one) - share(other));
	if (weakest === undefined) return [];
	const chapter = text.slice('## '.length, text.indexOf('\n'));
	const met = `${ratios.filter((ratio) => ratio[4] === 'met').length} of ${ratios.length}`;
	const [, ratio = '', measured, budget] = weakest;
	return [{ chapter, met, ratio, measured: Number(measured), budget: Number(budget) }];
}

function rowOf({ chapter, met, ratio, measured, budget }: Summary): string[] {
	return [`[${chapter}](#${chapter})`, met, ratio, `${measured}x`, `${budget}x`];
}

function chapter(result: BenchResult): string[] {
	const { bench, plan, absent, counts, observations } = result;
	return [
		`## ${bench.name}`,
		`\`npm run bench -- ${bench.name}${plan.isBrief ? ' --brief' : ''}\``,
		conditions(result),
		...bench.about,
		...(bench.plan === undefined ? [] : [`Here: ${planText(bench.plan)}.`]),
		...(absent.length === 0 ? [] : [missing(absent)]),
		`[All measurements](../../${resultsPathOf(bench)}) of this run.`,
		...(bench.showsMetrics ? [markdown(metricsTable(result))] : []),
		'### Reading it',
		markdown(ratiosTable(result)),
		...(losses(result).length === 0 ? [] : rivals(result)),
		...section(bench.counted, counts),
		...section(bench.observed, observations),
	];
}

function rivals(result: BenchResult): string[] {
	return [
		'Faster than Flotilla in this run:',
		losses(result)
			.map((line) => `- ${line}`)
			.join('\n'),
		'Took less than Flotilla, each by the least of its rows:',
		savings(result)
			.map((line) => `- ${line}`)
			.join('\n'),
	];
}

function conditions({ comparison: { machine, versions, date } }: BenchResult): string {
	const versionText = Object.entries(versions).map(([name, version]) => `${name} ${version}`);
	return `- Machine: ${machine}\n- Versions: ${versionText.join(', ')}\n- Started: ${date}`;
}

function section(text: Section | undefined, rows: readonly Observation[]): string[] {
	if (text === undefined || rows.length === 0) return [];
	return [`### ${text.title}`, ...text.about, markdown(observationsTable(rows))];
}

function planText(plan: NonNullable<Bench['plan']>): string {
	const { rounds, roundMs, warmUpMs, warmUpOperations, leadInMs } = { ...fullPlan, ...plan };
	const leadIn = leadInMs === undefined ? '' : `, each after ${leadInMs} ms that do not count`;
	const counted =
		warmUpOperations === undefined
			? ''
			: `${warmUpOperations.toLocaleString('en')} operations and a further `;
	return `${counted}${warmUpMs / 1_000} s of warm-up for each number of callers, then ${rounds} rounds of ${roundMs} ms${leadIn}`;
}

function missing(absent: BenchResult['absent']): string {
	const lines = absent.map(
		({ listed, reason }) => `- ${listed.subject} (${listed.variant}): ${reason}`,
	);
	return ['Not in this run:', '', ...lines].join('\n');
}
