import type { Bench } from './bench.ts';
import type { BenchResult } from './bench-result.ts';
import type { Row } from './metrics.ts';
import type { Observation } from './subject.ts';

export interface Table {
	readonly head: readonly string[];
	/** Whether each column is right-aligned. */
	readonly isNumber: readonly boolean[];
	readonly rows: readonly (readonly string[])[];
}

const count = new Intl.NumberFormat('en');

export function metricsTable({ bench, measured }: Pick<BenchResult, 'bench' | 'measured'>): Table {
	const { unit, latencyUnit = 'us' } = bench;
	const scale = latencyUnit === 'us' ? 1_000 : 1;
	const hasValues = ({ of }: Column): boolean => measured.some(({ row }) => of(row) !== '');
	const columns: readonly Column[] = [
		{ title: 'subject', isText: true, of: ({ subject }) => subject },
		{ title: 'variant', isText: true, of: ({ variant }) => variant },
		{ title: 'callers', of: ({ concurrency }) => String(concurrency) },
		{ title: unit, of: ({ value }) => count.format(value) },
		{ title: 'min', of: ({ min }) => count.format(min) },
		{ title: 'max', of: ({ max }) => count.format(max) },
		{ title: `p50 ${latencyUnit}`, of: ({ p50Ms }) => (p50Ms * scale).toFixed(2) },
		{ title: `p99 ${latencyUnit}`, of: ({ p99Ms }) => (p99Ms * scale).toFixed(2) },
		{ title: 'CPU us/op', of: ({ cpuUsPerOp }) => cpuText(cpuUsPerOp) },
		...[serverColumn].filter(hasValues),
		{ title: 'allocated B/op', of: ({ allocated }) => cell(allocated) },
		{ title: 'promoted B/op', of: ({ promoted }) => cell(promoted) },
		{ title: 'RSS MiB', of: ({ rssMiB }) => count.format(Math.round(rssMiB)) },
		...furtherColumns.filter(hasValues),
	];
	return {
		head: columns.map(({ title }) => title),
		isNumber: columns.map(({ isText }) => isText !== true),
		rows: measured.map(({ row }) => columns.map(({ of }) => of(row))),
	};
}

interface Column {
	readonly title: string;
	readonly isText?: true;
	readonly of: (row: Row) => string;
}

const serverColumn: Column = {
	title: 'of it, database server',
	of: ({ serverCpuUsPerOp }) => cell(serverCpuUsPerOp),
};

const furtherColumns: readonly Column[] = [
	{ title: 'processes', of: ({ processes }) => cell(processes) },
	{ title: 'lines of code', of: ({ linesOfCode }) => cell(linesOfCode) },
	{ title: 'cold start ms', of: ({ coldStartMs }) => cell(coldStartMs) },
	{ title: 'operations of warm-up', of: ({ warmUpOperations }) => cell(warmUpOperations) },
];

function cell(value: number | undefined): string {
	return value === undefined ? '' : count.format(Math.round(value));
}

/** Formats a CPU time: with three decimals for small values, without decimals for large ones. */
function cpuText(us: number): string {
	return us < 1_000 ? us.toFixed(us < 100 ? 3 : 1) : count.format(Math.round(us));
}

export function ratiosTable({ bench, comparison }: BenchResult): Table {
	const rows = bench.ratios.map(({ name, atLeast, aim, isRate }): Judged => {
		const format = (value: number) => (isRate ? count.format(Math.round(value)) : `${value}x`);
		return { name, value: comparison.ratios[name], budget: atLeast, aim, format };
	});
	return judgedTable('ratio', rows, (value, goal) => value >= goal);
}

/** A figure with its goals. The project holds a budget, and only strives for an aim. */
export interface Judged {
	readonly name: string;
	readonly value: number | undefined;
	readonly budget: number | undefined;
	readonly aim: number | undefined;
	readonly format: (value: number) => string;
}

/** Makes a table of figures and verdicts. It has columns for aims only if a row has one. */
export function judgedTable(
	title: string,
	rows: readonly Judged[],
	meets: (value: number, goal: number) => boolean,
): Table {
	const width = rows.some(({ aim }) => aim !== undefined) ? 6 : 4;
	const cellsOf = ({ name, value, budget, aim, format }: Judged): string[] => {
		const text = (figure: number | undefined) => (figure === undefined ? '' : format(figure));
		const verdict = (goal: number | undefined, met: string, missed: string): string => {
			if (goal === undefined || value === undefined) return '';
			return meets(value, goal) ? met : missed;
		};
		const held = value === undefined ? 'not measured' : verdict(budget, 'met', 'missed');
		return [
			name,
			text(value),
			text(budget),
			held,
			text(aim),
			verdict(aim, 'reached', 'not reached'),
		];
	};
	return {
		head: [title, 'measured', 'budget', '', 'aim', ''].slice(0, width),
		isNumber: [false, true, true, false, true, false].slice(0, width),
		rows: rows.map((row) => cellsOf(row).slice(0, width)),
	};
}

export function observationsTable(observations: readonly Observation[]): Table {
	const [first = {}] = observations;
	return {
		head: Object.keys(first),
		isNumber: Object.values(first).map((value) => typeof value === 'number'),
		rows: observations.map((observation) =>
			Object.values(observation).map((value) =>
				typeof value === 'number' ? count.format(value) : value,
			),
		),
	};
}

/** Lists the subjects with more operations per second than ours, for each number of callers. */
export function losses(result: BenchResult): readonly string[] {
	const { bench, measured } = result;
	return ownMeasured(result).flatMap((own) =>
		bench.concurrencies.map((concurrency) =>
			rivalsAhead(bench, own, callers(concurrency), (wanted) => {
				const row = measured.find(
					(one) => one.id === wanted && one.row.concurrency === concurrency,
				);
				return row?.row.value ?? Number.NaN;
			}),
		),
	);
}

/** Returns our subjects that took part. */
function ownMeasured({ bench, measured }: BenchResult): readonly string[] {
	return bench.own.filter((own) => measured.some(({ id }) => id === own));
}

/** The metrics other than speed. Each is the minimum over the rows of a subject. */
const costs: readonly (readonly [string, (row: Row) => number | undefined])[] = [
	['CPU per operation', ({ cpuUsPerOp }) => cpuUsPerOp],
	['memory', ({ rssMiB }) => rssMiB],
	['lines of code', ({ linesOfCode }) => linesOfCode],
	['time to start', ({ coldStartMs }) => coldStartMs],
];

/** Lists the subjects that cost less than ours. */
export function savings(result: BenchResult): readonly string[] {
	const { bench, measured } = result;
	return ownMeasured(result).flatMap((own) =>
		costs
			.filter(([, costOf]) => measured.some(({ row }) => costOf(row) !== undefined))
			.map(([words, costOf]) =>
				rivalsAhead(bench, own, words, (wanted) => {
					const rows = measured.filter(({ id }) => id === wanted);
					return 1 / Math.min(...rows.map(({ row }) => costOf(row) ?? Number.NaN));
				}),
			),
	);
}

/**
 * Lists the subjects of the same group with a higher score than ours, and the ratio.
 *
 * @param scoreOf Returns the score of a subject by its id; `NaN` if it did not take part.
 */
function rivalsAhead(
	{ subjects }: Bench,
	own: string,
	words: string,
	scoreOf: (id: string) => number,
): string {
	const group = subjects.find(({ id }) => id === own)?.group;
	const ahead = subjects
		.filter((subject) => subject.group === group && scoreOf(subject.id) > scoreOf(own))
		.map(({ id, subject, variant }) => {
			return `${subject} (${variant}) ${(scoreOf(id) / scoreOf(own)).toFixed(1)}x`;
		});
	return `${group === undefined ? '' : `${group}, `}${words}: ${ahead.join('; ') || 'nobody'}`;
}

export function callers(concurrency: number): string {
	return concurrency === 1 ? '1 caller' : `${concurrency} callers`;
}

/** Formats a table for a terminal. */
export function plainText({ head, isNumber, rows }: Table): string {
	const widths = head.map((title, column) =>
		Math.max(title.length, ...rows.map((row) => row[column]?.length ?? 0)),
	);
	const line = (cells: readonly string[]): string =>
		cells
			.map((cell, column) => {
				const width = widths[column] ?? 0;
				return isNumber[column] ? cell.padStart(width) : cell.padEnd(width);
			})
			.join('  ')
			.trimEnd();
	return [head, ...rows].map(line).join('\n');
}

export function markdown({ head, isNumber, rows }: Table): string {
	const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
	const rule = `|${isNumber.map((right) => (right ? '---:' : '---')).join('|')}|`;
	return [line(head), rule, ...rows.map(line)].join('\n');
}
