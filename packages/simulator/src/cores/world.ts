import type { RandomSource } from 'flotilla/engine';
import type { SequenceStep } from '../findings/sequence.ts';
import { type Failure, type FailureKind, messageOf, nameOf } from '../kernel/assertions.ts';
import { Chance } from '../kernel/chance.ts';
import { Scheduler } from '../kernel/scheduler.ts';
import { Trace } from '../kernel/trace.ts';
import { limits } from '../limits.ts';

/** Time, chance and the verdict of a run of cores. Cores make no promises, so it is synchronous. */
export class CoreWorld {
	readonly scheduler: Scheduler;
	readonly trace: Trace = new Trace({ entries: 0 });
	readonly machines: string[] = [];
	readonly counts: Record<string, number> = {};
	/** Everything that happened, if the run records its steps. */
	readonly steps: SequenceStep[] | undefined;
	failure: Failure | undefined;
	events = 0;
	/** Called when a machine begins to lead. */
	onElected: ((machine: string) => void) | undefined;
	readonly #random: RandomSource;

	constructor(seed: number, { recordsSteps }: { readonly recordsSteps: boolean }) {
		this.#random = new Chance(seed).stream('cores');
		this.scheduler = new Scheduler(this.#random.uint32);
		this.steps = recordsSteps ? [] : undefined;
	}

	get nowMs(): number {
		return this.scheduler.nowMs;
	}

	/** Draws from 0 inclusive to `bound` exclusive. */
	draw(bound = 1): number {
		return (this.#random.uint32() / 2 ** 32) * bound;
	}

	happens(probability: number): boolean {
		return probability > 0 && this.draw() < probability;
	}

	pick<T>(items: readonly T[]): T {
		return items[Math.floor(this.draw(items.length))] as T;
	}

	after(delayMs: number, run: () => void): void {
		this.scheduler.schedule(delayMs, undefined, run);
	}

	/** Calls `run` at random intervals until the time `untilMs`. */
	repeat(times: { readonly meanMs: number; readonly untilMs: number }, run: () => void): void {
		this.after(this.draw(2 * times.meanMs), () => {
			if (this.nowMs >= times.untilMs) return;
			run();
			this.repeat(times, run);
		});
	}

	count(name: string): void {
		this.counts[name] = (this.counts[name] ?? 0) + 1;
	}

	remark(machine: string, text: string): void {
		this.steps?.push({ kind: 'note', atMs: this.nowMs, over: [machine], text, tone: 'remark' });
	}

	fault(over: readonly string[], text: string): void {
		this.steps?.push({ kind: 'note', atMs: this.nowMs, over, text, tone: 'fault' });
	}

	/** Ends the run after this event. Only the first failure counts. */
	fail(name: string, message: string, kind: FailureKind = 'always'): void {
		if (this.failure !== undefined) return;
		this.failure = { kind, name, message, atMs: this.nowMs };
		const text = `${name}\n${message}`;
		this.steps?.push({ kind: 'note', atMs: this.nowMs, over: [], text, tone: 'failure' });
	}

	run(forMs: number): void {
		let isOver = false;
		this.after(forMs, () => {
			isOver = true;
		});
		try {
			while (!isOver && this.failure === undefined) {
				this.scheduler.next()?.();
				if (++this.events < limits.eventsOfCores) continue;
				this.fail('the run ends', `${this.events} events were not enough`, 'stuck');
			}
		} catch (error) {
			this.fail(nameOf(error), messageOf(error), 'unhandled');
		}
	}

	/** Runs until `holds`, which may also retry something, and fails if that takes too long. */
	eventually(name: string, { everyMs, timeoutMs }: Patience, holds: () => boolean): void {
		const deadlineMs = this.nowMs + timeoutMs;
		while (this.failure === undefined && !holds()) {
			if (this.nowMs < deadlineMs) this.run(everyMs);
			else this.fail(name, `it did not hold within ${timeoutMs} ms without faults`, 'eventually');
		}
	}
}

export interface Patience {
	readonly everyMs: number;
	readonly timeoutMs: number;
}

/** A fast hash of 64 bits. It is enough here, where nobody searches for collisions. */
export function digestOf(...parts: readonly (string | Uint8Array)[]): string {
	const trace = new Trace({ entries: 0 });
	for (const part of parts) trace.add(part);
	return trace.hash;
}
