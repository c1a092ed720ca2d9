import { pictureStyle } from '../harness/picture-style.ts';

/** The requests of one second. */
export interface Second {
	readonly second: number;
	readonly offered: number;
	readonly succeeded: number;
	readonly rejected: number;
	readonly failed: number;
	/** The 99th percentile of the latency of successes. */
	readonly floodP99Ms: number;
	readonly calmP99Ms: number;
}

interface Line {
	readonly label: string;
	readonly style: 'grey' | 'blue' | 'amber' | 'grey dashed';
	readonly values: readonly number[];
}

const [LEFT, WIDTH, HEIGHT] = [64, 770, 170];

/** Draws throughput and latency over time, as SVG. */
export function plotOf(timeline: readonly Second[], capacity: number): string {
	const of = (key: keyof Second): number[] => timeline.map((second) => second[key]);
	return [
		'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 860 500" width="860" height="500" role="img">',
		'<title>The shop at three times its capacity</title>',
		`<style>${pictureStyle}</style><rect class="paper" width="860" height="500"/>`,
		...chart('Orders a second', 44, [
			{ label: 'offered', style: 'grey', values: of('offered') },
			{ label: 'confirmed', style: 'blue', values: of('succeeded') },
			{ label: 'rejected with 503', style: 'amber', values: of('rejected') },
			{ label: 'capacity', style: 'grey dashed', values: timeline.map(() => capacity) },
		]),
		...chart('p99 of confirmed orders, ms', 294, [
			{ label: 'flooding clients', style: 'amber', values: of('floodP99Ms') },
			{ label: 'well-behaved client', style: 'blue', values: of('calmP99Ms') },
		]),
		'</svg>\n',
	].join('\n');
}

function chart(title: string, top: number, lines: readonly Line[]): string[] {
	const length = lines[0]?.values.length ?? 0;
	const highest = Math.max(...lines.flatMap(({ values }) => values));
	const step = stepOf(highest);
	const steps = Math.ceil(highest / step);
	const x = (second: number) => Math.round(LEFT + (second / length) * WIDTH);
	const y = (value: number) => Math.round(top + HEIGHT * (1 - value / (steps * step)));
	const levels = Array.from({ length: steps + 1 }, (_, index) => index * step);
	const times = Array.from({ length: Math.floor(length / 10) + 1 }, (_, index) => index * 10);
	return [
		`<text class="title" x="${LEFT}" y="${top - 18}">${title}</text>`,
		...levels.flatMap((level) => [
			`<line class="grid" x1="${LEFT}" x2="${LEFT + WIDTH}" y1="${y(level)}" y2="${y(level)}"/>`,
			`<text class="end" x="${LEFT - 8}" y="${y(level) + 4}">${level.toLocaleString('en')}</text>`,
		]),
		...times.map((time) => `<text class="middle" x="${x(time)}" y="${y(0) + 18}">${time} s</text>`),
		...lines.flatMap(({ label, style, values }, index) => {
			const points = values.map((value, second) => `${x(second + 0.5)} ${y(value)}`);
			const keyX = LEFT + WIDTH - (lines.length - index) * 140;
			return [
				`<path class="${style}" d="M${points.join('L')}"/>`,
				`<path class="${style}" d="M${keyX} ${top - 22}h18"/>`,
				`<text x="${keyX + 24}" y="${top - 18}">${label}</text>`,
			];
		}),
	];
}

/** A round distance between grid lines, of which there are at most five. */
function stepOf(highest: number): number {
	const unit = 10 ** Math.floor(Math.log10(highest / 5));
	return unit * ([1, 2, 5].find((factor) => 5 * factor * unit >= highest) ?? 10);
}
