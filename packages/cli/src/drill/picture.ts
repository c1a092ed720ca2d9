import { blocks, paint, table } from '@flotilla/server/cli';
import type { Sample } from '../load/steady-load.ts';
import type { Outcome } from './outcome.ts';

/** A longer drill has several seconds in each line. */
const LINES_MAX = 30;
const BAR_CELLS = 40;

/** Shows the phases of a drill as a table. */
export function phaseTable({ phases }: Outcome): string {
	return table([
		['', 'CALLS', 'FAILED', 'P50', 'P99', 'LONGEST'],
		...phases.map(({ phase, requests, failed, p50Ms, p99Ms, longestMs }) => [
			phase,
			String(requests),
			String(failed),
			...[p50Ms, p99Ms, longestMs].map((ms) => (ms === null ? '-' : milliseconds(ms))),
		]),
	]);
}

/** Draws a line for each second, with its longest call and the number of failed ones. */
export function picture(samples: readonly Sample[], beganMs: number): string {
	const seconds = (samples.at(-1)?.atMs ?? 0) / 1_000;
	const step = Math.max(1, Math.ceil(seconds / LINES_MAX));
	const secondOf = (ms: number): number => Math.floor(ms / 1_000);
	const lines = new Map<number, { longestMs: number; failed: number }>();
	for (const { atMs, tookMs, failure } of samples) {
		const second = Math.floor((secondOf(atMs) - secondOf(beganMs)) / step) * step;
		const { longestMs, failed } = lines.get(second) ?? { longestMs: 0, failed: 0 };
		lines.set(second, {
			longestMs: Math.max(longestMs, tookMs),
			failed: failed + (failure === undefined ? 0 : 1),
		});
	}
	const mostMs = Math.max(...[...lines.values()].map(({ longestMs }) => longestMs));
	return [...lines]
		.map(([second, { longestMs, failed }]) => {
			const bar = blocks(longestMs / mostMs, BAR_CELLS);
			const title = `${second} s`.padStart(6);
			const failures = failed === 0 ? '' : `, ${failed} failed`;
			const colour = failed === 0 ? 'cyan' : 'red';
			return `${title}  ${paint(colour, bar)} ${milliseconds(longestMs)}${failures}`;
		})
		.join('\n');
}

/** Says what callers noticed, and when the fleet recovered. */
export function verdict({ recoveredMs, slow, failures }: Outcome): string {
	const reasons = Object.entries(failures).map(([reason, count]) => `${count} ${reason}`);
	const failed = reasons.length === 0 ? 'No call failed' : `Failed calls: ${reasons.join(', ')}`;
	const noticed = `${failed}. ${slow === 0 ? 'None was slow' : `Slow calls: ${slow}`}.`;
	if (recoveredMs === null) return `${noticed} The fleet has not recovered.`;
	return recoveredMs === 0
		? noticed
		: `${noticed} The fleet recovered after ${milliseconds(recoveredMs)}.`;
}

function milliseconds(ms: number): string {
	return `${Math.round(ms).toLocaleString('en')} ms`;
}
