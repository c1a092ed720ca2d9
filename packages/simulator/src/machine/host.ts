import type { FaultPoints } from 'flotilla/engine';
import { faultScope } from '../kernel/fault-decisions.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';

/** Decides about faults inside production code. */
export function faultPointsOf(
	kernel: Kernel,
	{ machine, incarnation }: SimulatedProcess,
): FaultPoints {
	const scope = faultScope(`${machine}/${incarnation}`);
	const counts = new Map<string, number>();
	return {
		strikes: (point) => {
			const count = counts.get(point) ?? 0;
			counts.set(point, count + 1);
			const probability = point === 'point.delivery-late' ? LATE_PROBABILITY : POINT_PROBABILITY;
			return kernel.faults.strikes(point, scope, count, probability, () => machine);
		},
	};
}

const POINT_PROBABILITY = 0.05;
/** A late event matters only if another one about the same data follows at once. */
const LATE_PROBABILITY = 0.4;
