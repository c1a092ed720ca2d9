import { type Bench, type Chapter, nameOf, type Section } from './bench.ts';
import type { BenchResult } from './bench-result.ts';
import { conditionsText } from './machine.ts';
import { fullPlan } from './plan.ts';
import type { Observation } from './subject.ts';
import {
	losses,
	markdown,
	metricsTable,
	observationsTable,
	ratiosTable,
	savings,
} from './table.ts';

export const resultsPathOf = ({ name }: Chapter): string => `benchmarks/results/${name}.md`;

/** Makes the file of one result: its method, measurements and ratios. */
export function resultsText(result: BenchResult): string {
	return `${paragraphsOf(result).join('\n\n')}\n`;
}

function paragraphsOf(result: BenchResult): string[] {
	const { bench, plan, absent, counts, observations } = result;
	return [
		`# ${bench.name}`,
		`\`npm run bench -- ${bench.name}${plan.isBrief ? ' --brief' : ''}\``,
		conditionsText(result.comparison),
		...bench.about,
		...(bench.plan === undefined ? [] : [`Here: ${planText(bench.plan)}.`]),
		...listOf(
			'Not in this run:',
			absent.map(({ listed, reason }) => `${nameOf(listed)}: ${reason}`),
		),
		...listOf('Failed in this run:', result.failures),
		'## Measurements',
		markdown(metricsTable(result)),
		'## Ratios',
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

function section(text: Section | undefined, rows: readonly Observation[]): string[] {
	if (text === undefined || rows.length === 0) return [];
	return [`## ${text.title}`, ...text.about, markdown(observationsTable(rows))];
}

function planText(plan: NonNullable<Bench['plan']>): string {
	const { rounds, roundMs, warmUpMs, warmUpOperations, warmUpLimitMs, leadInMs } = {
		...fullPlan,
		...plan,
	};
	const leadIn = leadInMs === undefined ? '' : `, each after ${leadInMs} ms that do not count`;
	const limit =
		warmUpLimitMs === undefined ? '' : `, or as many as ${warmUpLimitMs / 1_000} s allow,`;
	const counted =
		warmUpOperations === undefined
			? ''
			: `${warmUpOperations.toLocaleString('en')} operations${limit} and a further `;
	return `${counted}${warmUpMs / 1_000} s of warm-up for each number of callers, then ${rounds} rounds of ${roundMs} ms${leadIn}`;
}

/** Makes a paragraph with a list; none without lines. It keeps only the first line of a message. */
export function listOf(title: string, lines: readonly string[]): string[] {
	if (lines.length === 0) return [];
	return [[title, '', ...lines.map((line) => `- ${line.split('\n')[0]}`)].join('\n')];
}
