import { duration } from '../view/format.ts';
import type { Interval } from './span-tree.ts';

/** The position of an interval on a track that shows `view`. */
export function placed(
	[fromMs, toMs]: Interval,
	view: Interval,
): { readonly left: string; readonly width: string } {
	const [from, to] = [shareOf(fromMs, view), shareOf(toMs, view)];
	return { left: `${from * 100}%`, width: `${(to - from) * 100}%` };
}

/** 0 at the beginning of the view and 1 at its end; -1 to 2 outside. */
export function shareOf(timeMs: number, [fromMs, toMs]: Interval): number {
	return Math.max(-1, Math.min(2, (timeMs - fromMs) / (toMs - fromMs || 1)));
}

export function TimeAxis({
	view: [fromMs, toMs],
	zeroMs = fromMs,
}: {
	readonly view: Interval;
	readonly zeroMs?: number;
}) {
	return (
		<div class="axis">
			{[0, 1, 2, 3].map((quarter) => (
				<span key={quarter}>{duration(fromMs - zeroMs + ((toMs - fromMs) * quarter) / 4)}</span>
			))}
		</div>
	);
}
