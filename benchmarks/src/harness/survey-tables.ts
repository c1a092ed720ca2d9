import type { Cost } from './cost.ts';
import { listOf } from './document.ts';
import { conditionsText } from './machine.ts';
import { roundTo } from './statistics.ts';
import { type MeasuredRow, OURS, type SurveyResult } from './survey.ts';
import { type Judged, judgedTable, markdown, type Table } from './table.ts';

const TITLES: Readonly<Record<keyof Cost, string>> = {
	cpuMs: 'CPU ms',
	serverCpuMs: 'of it, database server',
	elapsedMs: 'elapsed ms',
	roundTrips: 'round trips',
	statements: 'statements',
	wakeUps: 'wake-ups',
	functionCalls: 'function calls',
	rssMiB: 'RSS MiB',
};
const FIGURES = Object.keys(TITLES) as (keyof Cost)[];

const number = new Intl.NumberFormat('en', {
	maximumSignificantDigits: 3,
	maximumFractionDigits: 0,
	roundingPriority: 'morePrecision',
});
const format = (value: number | undefined): string =>
	value === undefined ? '' : number.format(roundTo(value, 3));

/** Returns the figure of the best peer over ours; `undefined` without a peer. */
export function ratioOfRow({ row: { figure = 'cpuMs' }, costs }: MeasuredRow): number | undefined {
	const ours = costs.get(OURS)?.[figure];
	const peers = [...costs].flatMap(([subject, cost]) =>
		subject === OURS ? [] : (cost[figure] ?? []),
	);
	return ours === undefined || peers.length === 0
		? undefined
		: roundTo(Math.min(...peers) / ours, 2);
}

/** Sums up a row, for the progress of a run. */
export function lineOf(measured: MeasuredRow): string {
	const { name, figure = 'cpuMs' } = measured.row;
	const figures = [...measured.costs].map(
		([subject, cost]) => `${subject} ${format(cost[figure])}`,
	);
	const ratio = ratioOfRow(measured);
	return `${name}: ${TITLES[figure]} of ${figures.join(', ')}${ratio === undefined ? '' : `: ${ratio}x`}`;
}

/** Returns the tables that have rows, by their titles. */
export function surveyTables({ measured }: SurveyResult): readonly (readonly [string, Table])[] {
	const tables = [
		[
			'Ratios',
			judgedTable(
				'the best peer over ours',
				measured.flatMap(judgedRatio),
				(value, goal) => value >= goal,
			),
		],
		['Limits', judgedTable('ours', measured.flatMap(judgedLimits), (value, goal) => value <= goal)],
		['Measurements', costsTable(measured)],
	] as const;
	return tables.filter(([, { rows }]) => rows.length > 0);
}

/** Makes the file of the results. */
export function surveyText(result: SurveyResult): string {
	const { name, about } = result.survey;
	const paragraphs = [
		`# ${name}`,
		`\`npm run bench -- ${name}\``,
		conditionsText(result.conditions),
		...about,
		...listOf('Not in this run:', result.absent),
		...listOf('Failed in this run:', result.failures),
		...surveyTables(result).flatMap(([title, table]) => [`## ${title}`, markdown(table)]),
	];
	return `${paragraphs.join('\n\n')}\n`;
}

function judgedRatio(measured: MeasuredRow): Judged[] {
	const { name, figure = 'cpuMs', atLeast, aim } = measured.row;
	const value = ratioOfRow(measured);
	if (value === undefined) return [];
	return [
		{
			name: `${name}: ${TITLES[figure]}`,
			value,
			budget: atLeast,
			aim,
			format: (ratio) => `${ratio}x`,
		},
	];
}

function judgedLimits({ row, costs }: MeasuredRow): Judged[] {
	return (row.limits ?? []).map(({ figure, atMost, aim }) => {
		const value = costs.get(OURS)?.[figure];
		// Background work adds hundredths to a count for each operation.
		return {
			name: `${row.name}: ${TITLES[figure]}`,
			value: value && roundTo(value, 1),
			budget: atMost,
			aim,
			format,
		};
	});
}

function costsTable(measured: readonly MeasuredRow[]): Table {
	return {
		head: ['row', 'subject', ...FIGURES.map((figure) => TITLES[figure])],
		isNumber: [false, false, ...FIGURES.map(() => true)],
		rows: measured.flatMap(({ row, costs }) =>
			[...costs].map(([subject, cost], index) => [
				index === 0 ? row.name : '',
				subject,
				...FIGURES.map((figure) => format(cost[figure])),
			]),
		),
	};
}
