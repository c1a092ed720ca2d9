import { pictureStyle } from './picture-style.ts';

/** The weakest ratio of a chapter. */
export interface Summary {
	readonly chapter: string;
	/** As `5 of 6`. */
	readonly met: string;
	readonly ratio: string;
	readonly measured: number;
	readonly budget: number;
}

const [WIDTH, LEFT, RIGHT, TOP, ROW, LABEL] = [720, 110, 50, 56, 24, 48];
const TICKS = [0.25, 0.5, 1, 2, 4, 8, 16, 32, 64, 128, 256];

/** Draws a bar for each chapter, from 1x to its ratio on a logarithmic scale, as SVG. */
export function chartOf(summaries: readonly Summary[]): string {
	const bottom = TOP + summaries.length * ROW;
	const height = bottom + 28;
	return [
		`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" width="${WIDTH}" height="${height}" role="img">`,
		'<title>The weakest ratio of each chapter, and its budget</title>',
		`<style>${pictureStyle}</style><rect class="paper" width="${WIDTH}" height="${height}"/>`,
		`<text class="title" x="${LEFT}" y="22">The weakest ratio of each chapter</text>`,
		`<text x="${LEFT}" y="42">A mark shows the budget. Blue meets it, and amber misses it.</text>`,
		...TICKS.flatMap((tick) => [
			`<line class="${tick === 1 ? 'grey' : 'grid'}" x1="${xOf(tick)}" x2="${xOf(tick)}" y1="${TOP}" y2="${bottom}"/>`,
			`<text class="middle" x="${xOf(tick)}" y="${bottom + 18}">${tick}x</text>`,
		]),
		...summaries.flatMap((summary, index) => barOf(summary, TOP + (index + 0.5) * ROW)),
		'</svg>\n',
	].join('\n');
}

function barOf({ chapter, measured, budget }: Summary, y: number): string[] {
	const style = measured >= budget ? 'blue' : 'amber';
	const barEnd = Math.max(xOf(1), xOf(measured));
	// The label follows the mark only if it would cover it.
	const end = xOf(budget) - barEnd < LABEL ? Math.max(barEnd, xOf(budget)) : barEnd;
	return [
		`<text class="end" x="${LEFT - 12}" y="${y + 4}">${chapter}</text>`,
		`<line class="${style}" stroke-width="12" x1="${xOf(1)}" x2="${xOf(measured)}" y1="${y}" y2="${y}"/>`,
		`<line class="grey" stroke-width="3" x1="${xOf(budget)}" x2="${xOf(budget)}" y1="${y - 10}" y2="${y + 10}"/>`,
		`<text x="${end + 8}" y="${y + 4}">${measured}x</text>`,
	];
}

function xOf(ratio: number): number {
	const share = Math.log2(ratio / Math.min(...TICKS)) / (TICKS.length - 1);
	return Math.round(LEFT + Math.min(1, Math.max(0, share)) * (WIDTH - LEFT - RIGHT));
}
