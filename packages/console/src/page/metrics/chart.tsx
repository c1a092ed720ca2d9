import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type uPlot from 'uplot';
import { useQuery } from '../state/api.ts';
import { change } from '../state/location.ts';
import { colourScheme } from '../state/preferences.ts';
import { nowMs, timeRange } from '../state/time.ts';
import { Card, Dot } from '../view/elements.tsx';
import { time } from '../view/format.ts';
import { columnsOf, createPlot, type Drawing, HEIGHT_PX } from './plot.ts';

/** The time axis that the charts of a page share. */
export type Timeline = Pick<Drawing, 'fromMs' | 'toMs' | 'marks' | 'formatTime' | 'onSelect'>;

/** The chosen time range with its faults and deploys, without the time before the first process. */
export function useTimeline(): Timeline {
	const marks = useQuery('marks', {}, { inRange: true }).value?.rows ?? [];
	const processes = useQuery('processes', {}, { inRange: true, everyMs: 10_000 }).value;
	const { fromMs, toMs = nowMs() } = timeRange();
	const firstMs =
		processes && !processes.next
			? Math.min(toMs - 30_000, ...processes.rows.map((row) => row.firstMs))
			: 0;
	return {
		fromMs: Math.max(fromMs, firstMs),
		toMs,
		marks,
		formatTime: time,
		onSelect: (from, to) => change({ fromMs: Math.round(from), toMs: Math.round(to) }),
	};
}

interface ChartProps extends Omit<Drawing, 'onCursor'> {
	readonly title: string;
	readonly note?: string;
}

/** Lines over time. The legend has the values at the cursor, else the overall or last ones. Dragging chooses a time range. */
export function Chart({ title, note, ...shown }: ChartProps) {
	const { series, marks, format, formatTime } = shown;
	const [cursor, onCursor] = useState<number>();
	const element = useRef<HTMLDivElement>(null);
	const plot = useRef<uPlot>(null);
	const drawing = useRef({ ...shown, onCursor });
	drawing.current = { ...shown, onCursor };
	const columns = columnsOf(drawing.current);
	useLayoutEffect(() => {
		const place = element.current as HTMLElement;
		const created = createPlot(place, () => drawing.current);
		plot.current = created;
		const observer = new ResizeObserver(() =>
			created.setSize({ width: place.clientWidth, height: HEIGHT_PX }),
		);
		observer.observe(place);
		return () => {
			observer.disconnect();
			created.destroy();
		};
	}, [colourScheme(), series.map(({ colour }) => colour).join()]);
	useLayoutEffect(() => plot.current?.setData(columns), [series, marks]);
	const faults = marks
		.filter(({ kind }) => kind === 'fault')
		.map(({ text }) => `, with the fault ${text}`);
	const cursorMs = columns[0][cursor ?? -1];
	return (
		<Card
			title={title}
			note={
				columns[0].length === 0 ? 'No data' : cursorMs === undefined ? note : formatTime(cursorMs)
			}
		>
			<div
				ref={element}
				class="plot"
				role="img"
				aria-label={`${title} over time${faults.join('')}`}
			/>
			<ul class="legend">
				{series.map(({ label, colour, overall }, place) => {
					const values = columns[place + 1] ?? [];
					const value =
						cursor === undefined
							? (overall ?? values.findLast((one) => one !== null))
							: values[cursor];
					return (
						<li key={place}>
							<Dot colour={colour} />
							{label} <b>{typeof value === 'number' ? format(value) : '–'}</b>
						</li>
					);
				})}
			</ul>
		</Card>
	);
}
