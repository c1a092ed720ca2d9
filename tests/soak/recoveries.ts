import { setTimeout as sleep } from 'node:timers/promises';
import { table } from '../../packages/server/src/terminal/table.ts';
import type { Calls } from './calls.ts';
import type { Fleet } from './fleet.ts';
import { recoveryBoundMs } from './promises.ts';

/** The fleet has recovered when no call has failed or been late for this long. */
const CALM_MS = 5_000;
const POLL_INTERVAL_MS = 100;
/** The next drill begins after this time even if the fleet has not recovered. */
const GIVE_UP_MS = 90_000;

/** Measures and checks the time from the end of each fault to the last call that failed or was late. */
export class Recoveries {
	readonly #longest = new Map<string, { readonly tookMs: number; readonly boundMs: number }>();
	readonly #fleet: Fleet;
	readonly #calls: Calls;

	constructor(fleet: Fleet, calls: Calls) {
		this.#fleet = fleet;
		this.#calls = calls;
	}

	/** Runs a fault, and resolves when the fleet has been calm for a while. */
	async after(name: string, fault: () => Promise<void>): Promise<void> {
		const { journal, outages } = this.#fleet;
		journal.say(name);
		const beganMs = performance.now();
		await fault();
		const endedMs = performance.now();
		const troubledMs = (): number => Math.max(endedMs, this.#calls.troubledAtMs);
		while (performance.now() < Math.min(troubledMs() + CALM_MS, endedMs + GIVE_UP_MS))
			await sleep(POLL_INTERVAL_MS);
		const tookMs = Math.round(troubledMs() - endedMs);
		const outageMs = outages.wasUnavailable('database', beganMs) ? endedMs - beganMs : 0;
		const boundMs = Math.round(recoveryBoundMs(outageMs));
		const text = `the recovery from '${name}' took ${tookMs} ms, of at most ${boundMs}`;
		if (tookMs > boundMs) journal.violation(text);
		else journal.note(text);
		if (tookMs > (this.#longest.get(name)?.tookMs ?? 0))
			this.#longest.set(name, { tookMs, boundMs });
	}

	/** The faults whose effects outlasted them. */
	report(): string {
		const rows = [...this.#longest]
			.toSorted(([, a], [, b]) => b.tookMs - a.tookMs)
			.map(([name, { tookMs, boundMs }]) => [name, `${tookMs}`, `${boundMs}`]);
		return table([['FAULT', 'LONGEST RECOVERY MS', 'BOUND MS'], ...rows, ['all others', '0', '']]);
	}
}
