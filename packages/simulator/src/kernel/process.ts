import type { RandomSource } from 'flotilla/engine';
import type { Kernel, SimulatedProcess } from './kernel.ts';

/** The error of a machine's clock. It stays the same when processes restart. */
export interface MachineClock {
	/** How far the wall clock is ahead; negative if it is behind. */
	offsetMs: number;
	/** The relative speed error: 0.01 is one percent too fast. */
	readonly drift: number;
}

/** See `SimulatedProcess`. */
export class MachineProcess implements SimulatedProcess {
	readonly kernel: Kernel;
	readonly machine: string;
	readonly incarnation: number;
	readonly random: RandomSource;
	readonly #clock: MachineClock;
	readonly #startedMs: number;
	#alive = true;
	#pausedUntilMs = 0;

	constructor(kernel: Kernel, machine: string, incarnation: number, clock: MachineClock) {
		this.machine = machine;
		this.incarnation = incarnation;
		this.kernel = kernel;
		this.#clock = clock;
		this.#startedMs = kernel.nowMs;
		const stream = kernel.chance.stream(`random of ${machine}/${incarnation}`);
		this.random = traced(kernel, stream);
	}

	get alive(): boolean {
		return this.#alive;
	}

	get pausedUntilMs(): number {
		return this.#pausedUntilMs;
	}

	wallMs(): number {
		const { offsetMs, drift } = this.#clock;
		const { nowMs, skippedMs, startWallMs } = this.kernel;
		return Math.floor(startWallMs + offsetMs + nowMs * (1 + drift)) + skippedMs;
	}

	monotonicMs(): number {
		const { nowMs, skippedMs, skipsMonotonic } = this.kernel;
		return (nowMs - this.#startedMs) * (1 + this.#clock.drift) + (skipsMonotonic ? skippedMs : 0);
	}

	trueDelayMs(ownMs: number): number {
		return ownMs / (1 + this.#clock.drift);
	}

	/** Postpones all events of the process until then. Its clocks continue. */
	pause(untilMs: number): void {
		this.#pausedUntilMs = Math.max(this.#pausedUntilMs, untilMs);
	}

	/** Ends a pause. */
	resume(): void {
		if (this.#pausedUntilMs === 0) return;
		this.#pausedUntilMs = 0;
		this.kernel.resumed(this);
	}

	/** Drops all further events of the process. */
	die(): void {
		this.#alive = false;
	}
}

/** Adds the drawn random numbers to the hash, because they determine the behaviour of code. */
export function traced({ trace }: Kernel, stream: RandomSource): RandomSource {
	const seen = (value: number): number => {
		trace.add(value);
		return value;
	};
	return { next: () => seen(stream.next()), uint32: () => seen(stream.uint32()) };
}
