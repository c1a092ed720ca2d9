import type { Priority } from '../../context/context.ts';

/**
 * Bounds the calls to one service, so that a slow service cannot take all of the caller's resources. Calls
 * beyond the bound are refused at once: a queue would only hide the overload.
 *
 * @see Nygard, "Release It!", second edition, 2018, "Bulkheads".
 */
export class Bulkhead {
	readonly #concurrent: number;
	#underWay = 0;

	/** @param concurrent The most calls at once. Background calls may use half of it. */
	constructor(concurrent: number) {
		this.#concurrent = concurrent;
	}

	/** The share of the bound that is in use, 0 to 1. */
	get utilization(): number {
		return this.#underWay / this.#concurrent;
	}

	/** Whether a call may begin. If so, call `leave` when it has ended. */
	enter(priority: Priority): boolean {
		const most = priority === 'background' ? this.#concurrent / 2 : this.#concurrent;
		if (this.#underWay >= most) return false;
		this.#underWay++;
		return true;
	}

	leave(): void {
		this.#underWay--;
	}
}
