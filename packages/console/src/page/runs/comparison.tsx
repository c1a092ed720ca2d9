import type { CallStats } from '@flotilla/opentelemetry/queries';
import { Chart } from '../metrics/chart.tsx';
import { type Result, useQuery } from '../state/api.ts';
import { linkWith, parameters } from '../state/location.ts';
import { colourAt } from '../view/colours.ts';
import { Badge, Card, Loaded } from '../view/elements.tsx';
import { amount, count, duration, percent } from '../view/format.ts';
import { type Column, failedShare, Table } from '../view/table.tsx';

export type Run = Result<'runs'>['rows'][number];
type Operation = Result<'operations'>['rows'][number];

interface Pair<Value> {
	readonly before: Value;
	readonly after: Value;
}

/** A smaller ratio, or one of fewer calls, is likely noise, and gets no badge. */
const NOTABLE_RATIO = 1.5;
const NOTABLE_CALLS = 20;

const MEASURES = [
	{ title: 'p50', of: (stats: CallStats) => stats.p50Ms, format: duration },
	{ title: 'p99', of: (stats: CallStats) => stats.p99Ms, format: duration },
	{ title: 'Failed', of: failedShare, format: percent },
];

const keyOf = ({ service, operation, kind }: Operation): string =>
	`${service} ${operation} ${kind}`;

export function Comparison(runs: Pair<Run>) {
	const earlier = useQuery('operations', { run: runs.before.id });
	const later = useQuery('operations', { run: runs.after.id }, { isList: true });
	const byKey = new Map(earlier.value?.rows.map((row) => [keyOf(row), row]));
	const pairs = (later.value?.rows ?? []).flatMap((after) => {
		const before = byKey.get(keyOf(after));
		return before ? [{ before, after }] : [];
	});
	return (
		<>
			<h2 class="chapter">
				{parameters.value.operation ?? 'All requests'}, from the start of each run
			</h2>
			<RunCharts {...runs} />
			<Card title="Operations of both runs" note="before → after">
				<Loaded from={earlier.value ? later : earlier}>
					{() => (
						<Table
							rows={pairs}
							keyOf={({ after }) => keyOf(after)}
							empty="No operation was called in both runs."
							columns={[
								[
									'Operation',
									({ after: { service, operation } }) => (
										<a href={linkWith({ service, operation })}>{operation}</a>
									),
								],
								[
									'Calls',
									({ before, after }) => (
										<>
											<span class="quiet">{count(before.calls)} →</span> {count(after.calls)}
										</>
									),
									({ after }) => after.calls,
								],
								...MEASURES.map(columnOf),
							]}
						/>
					)}
				</Loaded>
			</Card>
		</>
	);
}

function columnOf({ title, of, format }: (typeof MEASURES)[number]): Column<Pair<Operation>> {
	const cell = ({ before, after }: Pair<Operation>) => {
		const ratio = Math.max(of(after) / of(before), of(before) / of(after));
		const isWorse = of(after) > of(before);
		return (
			<>
				{ratio >= NOTABLE_RATIO && Math.min(before.calls, after.calls) >= NOTABLE_CALLS && (
					<Badge tone={isWorse ? 'bad' : 'good'}>
						{ratio < Infinity && `${amount(Number(ratio.toFixed(1)))}× `}
						{isWorse ? 'worse' : 'better'}
					</Badge>
				)}{' '}
				<span class="quiet">{format(of(before))} →</span> {format(of(after))}
			</>
		);
	};
	return [title, cell, ({ before, after }) => of(after) - of(before)];
}

function RunCharts({ before, after }: Pair<Run>) {
	const runs = [useRun('before', before), useRun('after', after)];
	const axes = {
		fromMs: 0,
		toMs: Math.max(...runs.map((run) => (run.points.at(-1)?.timeMs ?? 0) + run.stepMs)),
		stepMs: Math.max(...runs.map(({ stepMs }) => stepMs)),
		marks: runs.flatMap(({ faults }) => faults),
		formatTime: duration,
		onSelect: () => {},
	};
	return (
		<div class="charts">
			{MEASURES.map(({ title, of, format }) => (
				<Chart
					key={title}
					{...axes}
					title={title}
					note="Over the whole run"
					format={format}
					series={runs.map(({ label, points, total }, place) => ({
						label,
						overall: total && total.calls > 0 ? of(total) : undefined,
						colour: colourAt(place === 0 ? 1 : 2),
						points: points.map((point) => ({ timeMs: point.timeMs, value: of(point) })),
					}))}
				/>
			))}
		</div>
	);
}

/** The history and the faults of a run, with times from the step in which it started. */
function useRun(label: string, { id, firstMs, lastMs }: Run) {
	const { service, operation } = parameters.value;
	const {
		stepMs = 10_000,
		points = [],
		total,
	} = useQuery('history', { run: id, service, operation }).value ?? {};
	const marks = useQuery('marks', { fromMs: firstMs }).value?.rows ?? [];
	const zeroMs = firstMs - (firstMs % stepMs);
	return {
		label,
		stepMs,
		total,
		points: points.map((point) => ({ ...point, timeMs: point.timeMs - zeroMs })),
		faults: marks
			.filter(({ kind, fromMs }) => kind === 'fault' && fromMs <= lastMs)
			.map((mark) => ({
				...mark,
				text: `${mark.text} (${label})`,
				fromMs: mark.fromMs - zeroMs,
				toMs: mark.toMs - zeroMs,
			})),
	};
}
