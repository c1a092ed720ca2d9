import type { Cryptography } from 'flotilla';
import type { Databases, Disk, FaultPoints, Host, LogSink, Network } from 'flotilla/engine';
import { clockOf } from '../kernel/clock.ts';
import { faultScope } from '../kernel/fault-decisions.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';

/** The devices of a machine for one of its processes. */
export interface Devices {
	readonly crypto: Cryptography;
	readonly network: Network;
	readonly disk: Disk;
	readonly databases: Databases;
	readonly logs: LogSink;
	readonly end: Host['end'];
}

/** Makes the simulated host: the second implementation of the interfaces in `host/`. */
export function hostOf(kernel: Kernel, process: SimulatedProcess, devices: Devices): Host {
	return {
		clock: clockOf(kernel, process),
		random: process.random,
		faults: faultPointsOf(kernel, process),
		...devices,
	};
}

/** Decides about faults inside production code. */
function faultPointsOf(kernel: Kernel, { machine, incarnation }: SimulatedProcess): FaultPoints {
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
