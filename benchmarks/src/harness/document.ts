import type { Bench, Section } from './bench.ts';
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

export const resultsPathOf = ({ name }: Bench): string => `benchmarks/results/${name}.md`;

/** Makes the file of one result: its method, measurements and ratios. */
export function resultsText(result: BenchResult): string {
	return `${paragraphsOf(result).join('\n\n')}\n`;
}

function paragraphsOf(result: BenchResult): string[] {
	const { bench, plan, absent, counts, observations } = result;
	return [
		`# ${bench.name}`,
		`\`npm run bench -- ${bench.name}${plan.isBrief ? ' --brief' : ''}\``,
		conditions(result),
		...bench.about,
		...(bench.plan === undefined ? [] : [`Here: ${planText(bench.plan)}.`]),
		...(absent.length === 0 ? [] : [missing(absent)]),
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

function conditions({ comparison: { machine, versions, date } }: BenchResult): string {
	const versionText = Object.entries(versions).map(([name, version]) => `${name} ${version}`);
	return `- Machine: ${machine}\n- Versions: ${versionText.join(', ')}\n- Started: ${date}`;
}

function section(text: Section | undefined, rows: readonly Observation[]): string[] {
	if (text === undefined || rows.length === 0) return [];
	return [`## ${text.title}`, ...text.about, markdown(observationsTable(rows))];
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
