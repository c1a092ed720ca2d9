import type { TraceSummary } from '@flotilla/opentelemetry/queries';
import { CallCharts } from '../metrics/call-charts.tsx';
import { useTimeline } from '../metrics/chart.tsx';
import { OperationChoice } from '../metrics/operation-choice.tsx';
import { useQuery } from '../state/api.ts';
import { linkTo, linkWith, parameters } from '../state/location.ts';
import { Card, Loaded, Meter, ServiceName } from '../view/elements.tsx';
import { Choice, Search } from '../view/filters.tsx';
import { count, duration, exactTime } from '../view/format.ts';
import { milliseconds, traceIdStart } from '../view/readings.ts';
import { Pager, Table } from '../view/table.tsx';
import { Outcome, TraceView } from './trace-view.tsx';

const SERVICES_SHOWN = 4;

export function TracesPage() {
	const { id } = parameters.value;
	return id ? <TraceView key={id} traceId={id.toLowerCase()} /> : <TraceSearch />;
}

function TraceSearch() {
	const { service, operation, from, to, failed, outcome, minMs, traceId, cursor } =
		parameters.value;
	const loading = useQuery(
		'traces',
		{ service, operation, from, to, failed, outcome, minMs, traceId, cursor, limit: 50 },
		{ inRange: !traceId, isList: true },
	);
	return (
		<>
			<search>
				<OperationChoice />
				<Choice
					name="failed"
					label="Outcome"
					options={[
						['true', 'Failed'],
						['false', 'Not failed'],
					]}
				/>
				<Search name="traceId" label="Trace id" hint="or its beginning" reading={traceIdStart} />
				<Search name="minMs" label="Slower than" hint="250ms, 1s" reading={milliseconds} />
				<Search name="outcome" label="Error code" hint="notFound" />
			</search>
			{!to && !traceId && <Overview />}
			<Card
				title={to ? `Traces through ${from ? `${from} → ` : ''}${to}` : 'Newest traces'}
				note={
					to ? (
						<a href={linkWith({ from: undefined, to: undefined })}>All connections</a>
					) : (
						'Failed and slow traces are kept, and a sample of the others'
					)
				}
			>
				<Loaded from={loading}>
					{({ rows, next }) => (
						<>
							<TraceTable rows={rows} />
							<Pager next={next} />
						</>
					)}
				</Loaded>
			</Card>
		</>
	);
}

/** Dragging over a peak narrows the search to its time. */
function Overview() {
	return (
		<div class="wide-only">
			<CallCharts timeline={useTimeline()} />
		</div>
	);
}

function TraceTable({ rows }: { readonly rows: readonly TraceSummary[] }) {
	const longestMs = Math.max(...rows.map(({ durationMs }) => durationMs));
	return (
		<Table
			rows={rows}
			keyOf={({ traceId }) => traceId}
			empty="No trace matches in this time."
			columns={[
				['Trace', ({ traceId, name }) => <a href={linkTo('traces', { id: traceId })}>{name}</a>],
				['Outcome', (trace) => <Outcome {...trace} />],
				[
					'Services',
					({ services }) => (
						<div class="actions quiet">
							{services.slice(0, SERVICES_SHOWN).map((name) => (
								<ServiceName key={name} name={name} />
							))}
							{services.length > SERVICES_SHOWN && `+${services.length - SERVICES_SHOWN}`}
						</div>
					),
				],
				['Spans', (row) => count(row.spanCount), (row) => row.spanCount],
				[
					'Duration',
					({ durationMs, failed }) => (
						<>
							{duration(durationMs)}
							<Meter share={durationMs / longestMs} tone={failed ? 'bad' : 'plain'} />
						</>
					),
					(row) => row.durationMs,
				],
				[
					'Began',
					(row) => <span class="quiet">{exactTime(row.startMs)}</span>,
					(row) => row.startMs,
				],
			]}
		/>
	);
}
