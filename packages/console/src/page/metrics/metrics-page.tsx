import { type Result, useQuery } from '../state/api.ts';
import { linkTo, linkWith, parameters } from '../state/location.ts';
import { colourAt, colourOf } from '../view/colours.ts';
import { Card, Loaded, ServiceName } from '../view/elements.tsx';
import { Choice } from '../view/filters.tsx';
import { amount, bytes, duration, percent } from '../view/format.ts';
import { Pager, statsColumns, Table } from '../view/table.tsx';
import { CallCharts } from './call-charts.tsx';
import { Chart, type Timeline, useTimeline } from './chart.tsx';
import { OperationChoice } from './operation-choice.tsx';

type Processes = ReturnType<typeof named>;

const SERIES_SHOWN = 10;
const seconds = (value: number): string => duration(value * 1_000);
const FORMATS = new Map([
	['s', seconds],
	['ms', duration],
	['By', bytes],
]);

const PROCESS_METRICS = [
	{ title: 'CPU', name: 'process.cpu.time', format: percent },
	{ title: 'Event loop use', name: 'nodejs.eventloop.utilization', format: percent },
	{ title: 'Event loop delay, p99', name: 'nodejs.eventloop.delay.p99', format: seconds },
	{ title: 'Calls in flight', name: 'flotilla.calls.active', format: amount },
	{ title: 'Heap', name: 'v8js.memory.heap.used', format: bytes },
	{ title: 'Resident memory', name: 'process.memory.usage', format: bytes },
];

export function MetricsPage() {
	const { service } = parameters.value;
	const timeline = useTimeline();
	const all = useQuery('processes', {}, { inRange: true, everyMs: 10_000 }).value?.rows ?? [];
	const processes = named(all).filter(({ services }) => !service || services.includes(service));
	return (
		<>
			<search>
				<OperationChoice />
			</search>
			<CallCharts timeline={timeline} />
			<Operations />
			<h2 class="chapter">Processes</h2>
			<div class="charts">
				{PROCESS_METRICS.map((metric) => (
					<MetricChart key={metric.name} {...metric} timeline={timeline} processes={processes} />
				))}
			</div>
			<h2 class="chapter">All metrics</h2>
			<AnyMetric timeline={timeline} processes={processes} />
		</>
	);
}

function Operations() {
	const { service, operation, cursor } = parameters.value;
	return (
		<Card
			title="Operations"
			note="Every call counts as its caller saw it, also if its trace is not kept"
		>
			<Loaded
				from={useQuery(
					'operations',
					{ service, operation, cursor },
					{ inRange: true, isList: true },
				)}
			>
				{({ rows, next }) => (
					<>
						<Table
							rows={rows.toSorted((a, b) => b.failed - a.failed)}
							first={8}
							keyOf={(row) => `${row.service} ${row.operation} ${row.kind}`}
							empty="Nothing was called in this time."
							columns={[
								[
									'Operation',
									(row) => (
										<a href={linkWith({ service: row.service, operation: row.operation })}>
											{row.operation}
										</a>
									),
								],
								['Service', (row) => <ServiceName name={row.service} />],
								...statsColumns,
								['Traces', (row) => <TraceLinks {...row} />],
							]}
						/>
						<Pager next={next} />
					</>
				)}
			</Loaded>
		</Card>
	);
}

function TraceLinks({ service, operation, p95Ms, failed }: Result<'operations'>['rows'][number]) {
	// A percentile may be 5 % above the slowest call.
	const minMs = (p95Ms * 0.95).toFixed(2);
	return (
		<div class="actions">
			<a href={linkTo('traces', { service, operation, minMs })}>slow</a>
			{failed > 0 && <a href={linkTo('traces', { service, operation, failed: true })}>failed</a>}
		</div>
	);
}

interface Scope {
	readonly timeline: Timeline;
	readonly processes: Processes;
}

function AnyMetric(scope: Scope) {
	const rows = useQuery('metrics', {}, { everyMs: 10_000 }).value?.rows ?? [];
	const { metric: name = 'flotilla.events.waiting' } = parameters.value;
	const { kind, unit = '', help } = rows.find((row) => row.name === name) ?? {};
	const format = FORMATS.get(unit) ?? amount;
	return (
		<>
			<div class="filters">
				<Choice name="metric" label="Metric" usual={name} options={rows.map((row) => row.name)} />
				<p class="quiet">{help}</p>
			</div>
			<MetricChart
				{...scope}
				name={name}
				title={kind === 'histogram' ? `Mean of ${name}` : name}
				format={kind === 'counter' ? (value) => `${format(value)}/s` : format}
			/>
		</>
	);
}

function MetricChart({
	title,
	name,
	format,
	timeline,
	processes,
}: Scope & (typeof PROCESS_METRICS)[number]) {
	return (
		<Loaded from={useQuery('metric', { name }, { inRange: true, everyMs: 10_000 })}>
			{({ rows, stepMs }) => {
				const all = processes.flatMap((process) =>
					rows
						.filter((row) => row.instance === process.instance)
						.map(({ labels, points }) => ({
							colour: Object.keys(labels).length === 0 && colourOf(process.name),
							label: [process.name, ...Object.values(labels)].join(' · '),
							points,
							peak: Math.max(...points.map(({ value }) => value)),
						})),
				);
				const highest = all.toSorted((a, b) => b.peak - a.peak).slice(0, SERIES_SHOWN);
				const series = all
					.filter((one) => highest.includes(one))
					.map((one, place) => ({ ...one, colour: one.colour || colourAt(place) }));
				const part =
					series.length < all.length ? `, highest ${series.length} of ${all.length}` : '';
				return (
					<Chart
						title={title + part}
						{...timeline}
						stepMs={stepMs}
						format={format}
						series={series}
					/>
				);
			}}
		</Loaded>
	);
}

/** Each instance once, though it has a row for each run. It has the name of its service, if that is unambiguous. */
function named(rows: Result<'processes'>['rows']) {
	const instances = [...new Map(rows.map(({ instance, services }) => [instance, services]))];
	return instances
		.map(([instance, services]) => {
			const [service = '', another] = services;
			const isOnly = instances.every(
				([other, served]) => other === instance || !served.includes(service),
			);
			const name = isOnly ? service : `${service} ${instance.slice(-7)}`;
			return { instance, services, name: another === undefined ? name : instance };
		})
		.sort((a, b) => a.name.localeCompare(b.name));
}
