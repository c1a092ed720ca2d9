import { sleep } from '../call/sleep.ts';
import type { Contract } from '../contract/contract.ts';
import type { Host } from '../host/host.ts';
import type { SagaTime } from '../service/saga-control.ts';
import { testingLimits } from './limits.ts';

/**
 * Lets time pass for all sagas of a service: their sleeps, the timeouts of their waits, and the delays before their retries.
 * It waits until a saga has started and all rest, skips to the next one that is due, and so on. It resolves when the time is
 * used up and all rest again, or when all have ended. No clock changes, so jobs and `Date.now()` keep the real time.
 *
 * @param fleet Runs the service in this process.
 * @param ms A whole number from 0. With 0, it only waits until the sagas rest.
 * @throws {Error} No saga has started, or the sagas still ran, after 20 seconds of real time.
 * @example
 * await client.subscribe({ id: 'ada' });
 * await skipSagaTime(fleet, Plans, 30 * 86_400_000);
 */
export async function skipSagaTime(
	fleet: SagaTime & { readonly host: Host },
	{ name }: Contract,
	ms: number,
): Promise<void> {
	if (!Number.isSafeInteger(ms) || ms < 0)
		throw new TypeError(`The time to skip is ${ms} ms, but must be a whole number from 0.`);
	const { clock } = fleet.host;
	const deadlineMs = clock.monotonicMs() + testingLimits.skipTimeoutMs;
	let leftMs = ms;
	let hasStarted = false;
	while (clock.monotonicMs() < deadlineMs) {
		const { sagas, skippedMs } = await fleet['~skipSagaTime'](name, leftMs);
		if (sagas === 'none' ? hasStarted : sagas === 'resting' && leftMs === 0) return;
		hasStarted ||= sagas !== 'none';
		leftMs -= skippedMs;
		await sleep(clock, testingLimits.skipPollIntervalMs, undefined);
	}
	const problem = hasStarted ? 'its sagas did not come to rest' : 'it has no unfinished saga';
	throw new Error(`Only ${ms - leftMs} of ${ms} ms were skipped for '${name}': ${problem}.`);
}
