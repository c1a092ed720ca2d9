import type { Interval } from '../traces/span-tree.ts';
import { placed, shareOf, TimeAxis } from '../traces/time-axis.tsx';
import { colourOf } from '../view/colours.ts';
import { ServiceName } from '../view/elements.tsx';

/** Something that a service did or waits for. */
export interface Stretch {
	readonly service: string;
	readonly label: string;
	readonly time: Interval;
	readonly look: 'done' | 'failed' | 'rejected' | 'compensation' | 'waiting';
}

/** A lane for each service, with a line for each label. Failed attempts are ticks. */
export function Lanes({ stretches }: { readonly stretches: readonly Stretch[] }) {
	const times = stretches.flatMap(({ time }) => time);
	const view: Interval = [Math.min(...times), Math.max(...times)];
	return (
		<div class="lanes">
			<div class="lane head">
				<span />
				<div class="lane-line">
					<span />
					<TimeAxis view={view} />
				</div>
			</div>
			{[...Map.groupBy(stretches, ({ service }) => service)].map(([service, own]) => (
				<div key={service} class="lane" style={{ '--colour': colourOf(service) }}>
					<ServiceName name={service} />
					<div>
						{[...Map.groupBy(own, ({ label }) => label)].map(([label, attempts]) => (
							<Line key={label} label={label} attempts={attempts} view={view} />
						))}
					</div>
				</div>
			))}
		</div>
	);
}

function Line({
	label,
	attempts,
	view,
}: {
	readonly label: string;
	readonly attempts: readonly Stretch[];
	readonly view: Interval;
}) {
	const failures = attempts.filter(({ look }) => look === 'failed').length;
	const remark = attempts.find(({ look }) => look === 'compensation' || look === 'rejected')?.look;
	return (
		<div class="lane-line">
			<span>
				{label} {failures > 0 && <span class="badge bad">{failures}× failed</span>}{' '}
				{remark && <span class="badge warn">{remark}</span>}
			</span>
			<div class="track">
				{attempts.map(({ time, look }) => (
					<span
						key={time[0]}
						class={`bar ${look}`}
						style={
							look === 'failed' ? { left: `${shareOf(time[1], view) * 100}%` } : placed(time, view)
						}
					/>
				))}
			</div>
		</div>
	);
}
