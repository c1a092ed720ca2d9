import type { Timeout } from '../kernel/kernel.ts';
import { hasSucceeded } from '../recording/records.ts';
import type { WorkloadWorld } from './workload-world.ts';

const MINUTE_MS = 60_000;
/** How long the work of a callback may take before the next timers fire. */
const WORK_MS = 1_000;
/** Delays with jitter would otherwise make a run slow. */
const DELAYS_MAX = 8;

/**
 * Fires the long timeouts that handlers have left behind, to see what they do: skipped time does not move a `setTimeout`.
 * Shorter ones and intervals come first, because they may clear or refresh a longer one, as a heartbeat does its watchdog.
 */
export async function fireLongTimeouts({
	world,
	recording,
	progressed,
}: WorkloadWorld): Promise<void> {
	const pending = recording.runs
		.filter(hasSucceeded)
		.flatMap(({ timers = [] }) => timers.map(({ timeout }) => timeout))
		.filter((timeout) => timeout.isPending())
		.sort((left, right) => left.delayMs - right.delayMs);
	const byMinutes = Map.groupBy(pending, ({ delayMs }) => Math.ceil(delayMs / MINUTE_MS));
	let skippedMinutes = 0;
	for (const [minutes, timeouts] of [...byMinutes].slice(0, DELAYS_MAX)) {
		world.skipTime((minutes - skippedMinutes) * MINUTE_MS);
		skippedMinutes = minutes;
		for (const timeout of timeouts) timeout.tickIntervals();
		const waitMs = WORK_MS + untilShortOnesMs(timeouts);
		progressed(waitMs);
		await world.sleep(waitMs);
		for (const timeout of timeouts) timeout.expire();
		await world.sleep(WORK_MS);
	}
}

/** Short timeouts run out by themselves. If they fired early, they could abort a request in flight. */
function untilShortOnesMs(timeouts: readonly Timeout[]): number {
	return timeouts
		.filter((timeout) => timeout.isPending())
		.flatMap((timeout) => timeout.pendingDelaysMs())
		.filter((delayMs) => delayMs < MINUTE_MS)
		.reduce((longest, delayMs) => Math.max(longest, delayMs), 0);
}
