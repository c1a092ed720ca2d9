import type { FaultPoint, FaultPoints } from 'flotilla/engine';
import { faultScope } from '../kernel/fault-decisions.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';

/**
 * Decides about faults inside production code.
 *
 * @param aimedDelayMs The delays that a generated workload adds to the random ones.
 */
export function faultPointsOf(
	kernel: Kernel,
	{ machine, incarnation }: SimulatedProcess,
	aimedDelayMs: FaultPoints['deliveryDelayMs'],
): FaultPoints {
	const scope = faultScope(`${machine}/${incarnation}`);
	const counts = new Map<string, number>();
	const strikes = (point: FaultPoint, probability: number): boolean => {
		const count = counts.get(point) ?? 0;
		counts.set(point, count + 1);
		return kernel.faults.strikes(point, scope, count, probability, () => machine);
	};
	return {
		strikes: (point) => strikes(point, POINT_PROBABILITY),
		deliveryDelayMs: (subscriber, event) =>
			aimedDelayMs(subscriber, event) +
			(strikes('point.delivery-late', LATE_PROBABILITY) ? LATE_MS : 0),
	};
}

const POINT_PROBABILITY = 0.05;
/** A late event matters only if another one about the same data follows at once. */
const LATE_PROBABILITY = 0.4;
const LATE_MS = 1_000;
