import type { CallStats } from '@flotilla/opentelemetry/queries';
import { useQuery } from '../state/api.ts';
import { parameters } from '../state/location.ts';
import { colourAt, FAILURE_COLOUR } from '../view/colours.ts';
import { Loaded } from '../view/elements.tsx';
import { duration, percent, rate } from '../view/format.ts';
import { failedShare } from '../view/table.tsx';
import { Chart, type Timeline } from './chart.tsx';

/** Rate, errors and duration of the chosen operations. */
export function CallCharts({ timeline }: { readonly timeline: Timeline }) {
	const { service, operation } = parameters.value;
	return (
		<Loaded from={useQuery('history', { service, operation }, { inRange: true })}>
			{({ stepMs, points }) => {
				const line = (label: string, colour: string, metric: (point: CallStats) => number) => ({
					label,
					colour,
					points: points.map((point) => ({ timeMs: point.timeMs, value: metric(point) })),
				});
				const axes = { ...timeline, stepMs };
				return (
					<div class="charts">
						<Chart
							title="Rate"
							{...axes}
							format={rate}
							missing={0}
							series={[line('calls', colourAt(0), (point) => point.perSecond)]}
						/>
						<Chart
							title="Errors"
							{...axes}
							format={percent}
							series={[line('failed', FAILURE_COLOUR, failedShare)]}
						/>
						<Chart
							title="Duration"
							{...axes}
							format={duration}
							series={[
								line('p50', colourAt(1), (point) => point.p50Ms),
								line('p95', colourAt(0), (point) => point.p95Ms),
								line('p99', colourAt(2), (point) => point.p99Ms),
							]}
						/>
					</div>
				);
			}}
		</Loaded>
	);
}
