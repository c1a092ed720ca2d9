import { markdown } from './table.ts';

/** The part of docs/evidence/benchmarks.md that sums up the results. */
const OVERVIEW = /(?<=<!-- results of benchmarks\/results -->)[\s\S]*?(?=<!-- end -->)/;

const RATIO = /^\| ([^|]+) \| ([\d.]+)x \|/gm;
const MACHINE = /^- Machine: (.+), \d+ % busy at the start$/gm;

/**
 * Returns the page with the lowest and the highest ratio of each benchmark, and the machines that ran them.
 *
 * @param results The text of each file in benchmarks/results, by the name of its benchmark.
 * @throws {Error} The page lacks the markers of that part.
 */
export function withOverview(page: string, results: ReadonlyMap<string, string>): string {
	if (!OVERVIEW.test(page)) throw new Error('The page has no place for the overview.');
	const table = markdown({
		head: ['benchmark', 'comparison', 'ratio'],
		isNumber: [false, false, true],
		rows: [...results].flatMap(([name, text]) => rowsOf(name, text)),
	});
	const machines = new Set(
		[...results.values()].flatMap((text) => [...text.matchAll(MACHINE)].map(([, name]) => name)),
	);
	const overview = `\n\n${table}\n\nMachine: ${[...machines].join('; ')}.\n\n`;
	return page.replace(OVERVIEW, () => overview);
}

function rowsOf(name: string, text: string): string[][] {
	const ratios = [...text.matchAll(RATIO)].toSorted(
		(one, other) => Number(one[2]) - Number(other[2]),
	);
	const extremes = ratios.filter((_, index) => index === 0 || index === ratios.length - 1);
	const link = `[${name}](../../benchmarks/results/${name}.md)`;
	return extremes.map(([, comparison = '', ratio], index) => [
		index === 0 ? link : '',
		comparison,
		`${ratio}x`,
	]);
}
