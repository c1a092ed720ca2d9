import { setTimeout } from 'node:timers/promises';
import type { Feature } from 'flotilla';
import { type FeatureInstance, feature } from 'flotilla/feature';
import { CUT_LASTS_MS } from './network-cut.ts';

const DELAY_MS = 500;

/** Lets the fault `delay` hold back each call that runs in this process. Like a cut, it ends unless it is renewed. */
export const callDelay: Feature = feature({ name: 'callDelay', create });

function create(): FeatureInstance {
	let untilMs = 0;
	const delayFor = (ms: number) => async () => {
		untilMs = performance.now() + ms;
		return [];
	};
	return {
		middleware: (_, next) =>
			performance.now() < untilMs ? setTimeout(DELAY_MS).then(next) : next(),
		operations: { 'POST /drill/delay': delayFor(CUT_LASTS_MS), 'DELETE /drill/delay': delayFor(0) },
	};
}
