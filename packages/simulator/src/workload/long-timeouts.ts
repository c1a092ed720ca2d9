import type { Timeout } from '../kernel/kernel.ts';
import { hasSucceeded } from '../recording/records.ts';
import type { WorkloadWorld } from './workload-world.ts';

const MINUTE_MS = 60_000;
/** How long the work of a callback may take before the next timers fire. */
const WORK_MS = 1_000;
/** Delays with jitter would otherwise make a run slow. */
const DELAYS_MAX = 8;
/** How long chains of short timeouts may take. Some never end. */
const SHORT_TIMEOUTS_MS = 2 * MINUTE_MS;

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
	const untilMs = world.nowMs() + SHORT_TIMEOUTS_MS;
	let skippedMinutes = 0;
	for (const [minutes, timeouts] of [...byMinutes].slice(0, DELAYS_MAX)) {
		world.skipTime((minutes - skippedMinutes) * MINUTE_MS);
		skippedMinutes = minutes;
		for (const timeout of timeouts) timeout.tickIntervals();
		await world.sleep(WORK_MS);
		while (world.nowMs() < untilMs && timeouts.some(waitsForShortOne)) {
			progressed(WORK_MS);
			await world.sleep(WORK_MS);
		}
		for (const timeout of timeouts) timeout.expire();
		await world.sleep(WORK_MS);
	}
}

/** Short timeouts run out by themselves. If they fired early, they could abort a request in flight. */
function waitsForShortOne(timeout: Timeout): boolean {
	return timeout.isPending() && timeout.pendingDelaysMs().some((delayMs) => delayMs < MINUTE_MS);
}
