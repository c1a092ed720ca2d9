import type { Mark } from '@flotilla/opentelemetry/queries';
import uPlot from 'uplot';

export interface Series {
	readonly label: string;
	readonly colour: string;
	/** The value over the whole time. The legend shows it instead of the last one. */
	readonly overall?: number | undefined;
	readonly points: readonly { readonly timeMs: number; readonly value: number }[];
}

/** Everything that a plot shows. It reads this again each time it draws. */
export interface Drawing {
	readonly series: readonly Series[];
	readonly fromMs: number;
	readonly toMs: number;
	readonly stepMs: number;
	/** The value of a step without a point. Default: a gap. */
	readonly missing?: number;
	readonly marks: readonly Mark[];
	readonly format: (value: number) => string;
	readonly formatTime: (ms: number) => string;
	readonly onCursor: (place: number | undefined) => void;
	readonly onSelect: (fromMs: number, toMs: number) => void;
}

export const HEIGHT_PX = 168;
const FONT = 'Inter, system-ui, sans-serif';
const GRID = { stroke: 'rgb(128 140 155 / 16%)', width: 1 };
const LABEL_LINES = 6;
const FAULT_BAND = 'rgb(235 160 30 / 18%)';

/** The times of all steps from the first point on, and the values of each series at them. */
export function columnsOf({
	series,
	stepMs,
	toMs,
	missing,
}: Drawing): [number[], ...(number | null)[][]] {
	const known = series.flatMap(({ points }) => points.map(({ timeMs }) => timeMs));
	const firstMs = Math.min(...known);
	const placeOf = (timeMs: number): number => Math.round((timeMs - firstMs) / stepMs);
	const length = placeOf(Math.max(toMs - 2 * stepMs, ...known)) + 1;
	const times = Array.from({ length }, (_, place) => firstMs + place * stepMs);
	const values = series.map(({ points }) => {
		const byPlace = new Map(points.map(({ timeMs, value }) => [placeOf(timeMs), value]));
		return times.map((_, place) => byPlace.get(place) ?? missing ?? null);
	});
	// A step has the time of its beginning; its value stands for its middle.
	return [times.map((timeMs) => Math.min(toMs, timeMs + stepMs / 2)), ...values];
}

export function createPlot(element: HTMLElement, drawing: () => Drawing): uPlot {
	const ink = getComputedStyle(element).color;
	const axis = { stroke: ink, font: `11px ${FONT}`, grid: GRID, ticks: { show: false } };
	const { series } = drawing();
	const options: uPlot.Options = {
		width: element.clientWidth,
		height: HEIGHT_PX,
		ms: 1,
		legend: { show: false },
		padding: [18, 26, 0, 0],
		cursor: {
			y: false,
			drag: { setScale: false },
			sync: {
				key: 'charts',
				filters: { pub: (type) => type !== 'mousedown' && type !== 'mouseup' },
			},
		},
		scales: {
			x: { range: () => [drawing().fromMs, drawing().toMs] },
			y: { range: (_, min, max) => [Math.min(0, min), max > 0 ? max * 1.1 : 1] },
		},
		axes: [
			{
				...axis,
				size: 26,
				space: (_, __, fromMs) => 16 + 7 * Math.max(8, drawing().formatTime(fromMs).length),
				values: (_, ticks) => ticks.map(drawing().formatTime),
			},
			{ ...axis, size: 62, values: (_, ticks) => ticks.map(drawing().format) },
		],
		series: [
			{},
			...series.map(({ colour }) => ({
				stroke: colour,
				width: 1.75,
				points: { show: true, size: 3, fill: colour },
				...(series.length <= 3 && { fill: colour.replace(')', ' / 10%)') }),
			})),
		],
		hooks: {
			drawAxes: [(plot) => drawMarks(plot, drawing().marks, ink)],
			setCursor: [({ cursor }) => drawing().onCursor(cursor.idx ?? undefined)],
			setSelect: [
				(plot) => {
					const { left, width } = plot.select;
					if (width > 4)
						drawing().onSelect(plot.posToVal(left, 'x'), plot.posToVal(left + width, 'x'));
					plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
				},
			],
		},
	};
	return new uPlot(options, columnsOf(drawing()), element);
}

/** Draws a band for each fault and a line for each deploy, with their names. A name that has no room moves down a line. */
function drawMarks(plot: uPlot, marks: readonly Mark[], ink: string): void {
	const { ctx, bbox } = plot;
	const xOf = (timeMs: number): number =>
		Math.max(bbox.left, Math.min(bbox.left + bbox.width, plot.valToPos(timeMs, 'x', true)));
	ctx.save();
	Object.assign(ctx, {
		font: `${10 * uPlot.pxRatio}px ${FONT}`,
		textAlign: 'left',
		textBaseline: 'bottom',
	});
	const freeFrom = Array<number>(LABEL_LINES).fill(0);
	const sorted = marks.toSorted((a, b) => a.fromMs - b.fromMs);
	for (const { kind, text, fromMs, toMs } of sorted) {
		const [left, isFault] = [xOf(fromMs), kind === 'fault'];
		if (!isFault && left === bbox.left) continue;
		ctx.fillStyle = isFault ? FAULT_BAND : ink;
		ctx.fillRect(left, bbox.top, isFault ? Math.max(3, xOf(toMs) - left) : 1, bbox.height);
		const label = isFault ? text : kind;
		const { width } = ctx.measureText(label);
		const x = Math.min(left, ctx.canvas.width - width);
		const line = freeFrom.findIndex((free) => free <= x);
		if (line === -1) continue;
		ctx.fillStyle = ink;
		ctx.fillText(label, x, bbox.top + (13 * line - 2) * uPlot.pxRatio);
		freeFrom[line] = x + width + 6;
	}
	ctx.restore();
}
