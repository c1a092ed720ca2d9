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
			return kernel.faults.strikes(point, scope, count, POINT_PROBABILITY, () => machine);
		},
	};
}

const POINT_PROBABILITY = 0.05;
