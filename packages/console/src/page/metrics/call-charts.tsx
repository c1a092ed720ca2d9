import type { CallStats } from '@flotilla/opentelemetry/queries';
import { useQuery } from '../state/api.ts';
import { parameters } from '../state/location.ts';
import { colourAt, colourOf, FAILURE_COLOUR } from '../view/colours.ts';
import { Loaded } from '../view/elements.tsx';
import { counted, duration, percent, rate } from '../view/format.ts';
import { failedShare } from '../view/table.tsx';
import { Chart, type Timeline } from './chart.tsx';

/** Rate, errors and duration of the chosen operations, or else of the requests to the app. */
export function CallCharts({ timeline }: { readonly timeline: Timeline }) {
	const { service, operation } = parameters.value;
	return (
		<Loaded from={useQuery('history', { service, operation }, { inRange: true })}>
			{({ stepMs, points, total, failing }) => {
				const noun = service || operation ? 'call' : 'request';
				const line = (label: string, colour: string, metric: (point: CallStats) => number) => ({
					label,
					colour,
					points: points.map((point) => ({ timeMs: point.timeMs, value: metric(point) })),
				});
				const ofServices = failing.map((one) => ({
					label: `calls to ${one.service}`,
					colour: colourOf(one.service),
					points: one.points.map((point) => ({ timeMs: point.timeMs, value: failedShare(point) })),
				}));
				const axes = { ...timeline, stepMs };
				return (
					<div class="charts">
						<Chart
							title="Rate"
							note={counted(total.calls, noun)}
							{...axes}
							format={rate}
							missing={0}
							series={[line(`${noun}s`, colourAt(0), (point) => point.perSecond)]}
						/>
						<Chart
							title="Errors"
							note={`${counted(total.failed, noun)} failed`}
							{...axes}
							format={percent}
							series={[line(`${noun}s`, FAILURE_COLOUR, failedShare), ...ofServices]}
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
