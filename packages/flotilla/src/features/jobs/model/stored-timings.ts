import type { Timing } from '../../../service/timing.ts';
import { jobLimits } from '../limits.ts';
import { checkSteps } from './cron.ts';
import { type NextTime, problemOfZone, timesOf } from './timing.ts';

/** The times of a schedule, and its policy for missed runs. */
export interface CompiledTiming {
	readonly next: NextTime;
	readonly missed: Timing['missed'] | undefined;
}

/** @throws {TypeError} The timing is invalid, or never comes. */
export function compileTiming(timing: Timing): CompiledTiming {
	const { missed } = timing;
	if (missed !== undefined && !['skip', 'one', 'all'].includes(missed)) {
		throw new TypeError(`missed is '${missed}', but must be 'skip', 'one' or 'all'`);
	}
	return { next: timesOf(timing), missed };
}

/**
 * Rejects a new timing that would be misread. A stored one keeps the times that it has had.
 *
 * @throws {TypeError}
 */
export function checkNewTiming(timing: Timing): void {
	if ('cron' in timing) checkSteps(timing.cron);
	const problem = problemOfZone(timing);
	if (problem !== undefined) throw new TypeError(problem);
}

/** Compiles the timings of enqueued schedules. That is slow, and many schedules have the same one. */
export class StoredTimings {
	readonly #compiled = new Map<string, CompiledTiming>();

	/** Takes a timing as JSON. Throws like `compileTiming`. */
	compile(json: string): CompiledTiming {
		const compiled = this.#compiled.get(json) ?? compileTiming(JSON.parse(json));
		if (this.#compiled.size >= jobLimits.compiledTimings) this.#compiled.clear();
		this.#compiled.set(json, compiled);
		return compiled;
	}
}
