import { signal } from '@preact/signals';
import { parameters } from './location.ts';

export const USUAL_MINUTES = 15;

/** Whether views refresh by themselves. */
export const isLive = signal(true);

let offsetMs = 0;

/** Follows the collector's clock if that of the browser is far off. */
export function setClock(collectorMs: number): void {
	const differenceMs = collectorMs - Date.now();
	offsetMs = Math.abs(differenceMs) > 10_000 ? differenceMs : 0;
}

export function nowMs(): number {
	return Date.now() + offsetMs;
}

/** The chosen time range. It has no end while it follows the current time. */
export function timeRange(): { readonly fromMs: number; readonly toMs?: number } {
	const { minutes, fromMs, toMs } = parameters.value;
	if (Number(fromMs) < Number(toMs)) return { fromMs: Number(fromMs), toMs: Number(toMs) };
	return { fromMs: nowMs() - (Number(minutes) || USUAL_MINUTES) * 60_000 };
}
