import type { Endpoint, Registry } from 'flotilla/run';
import { faultScope } from '../kernel/fault-decisions.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';

/** The duration of a stale view, and its probability at the full weight of the fault. */
const PERIOD_MS = 5_000;
const STALE_SHARE = 0.3;

/** The address of a former instance. Its machine must be down. */
export const formerInstance: Endpoint = { host: 'a-former-instance', port: 1 };

/**
 * The registry for one process. While its view is stale, it lacks the newest instance of each
 * service and contains a former one.
 */
export function registryViewOf(
	kernel: Kernel,
	process: SimulatedProcess,
	registry: Registry,
): Registry {
	const { machine, incarnation } = process;
	const scope = faultScope(`${machine}/${incarnation}`);
	let period = -1;
	let isStale = false;
	const listeners = new Set<() => void>();
	const refresh = (): void => {
		const now = Math.floor(kernel.nowMs / PERIOD_MS);
		if (now === period) return;
		period = now;
		const before = isStale;
		const words = (): string => `${machine} knows the instances of a while ago`;
		isStale = kernel.faults.strikes('discovery.stale', scope, now, STALE_SHARE, words);
		if (isStale === before) return;
		const notify = (): void => {
			for (const listener of listeners) listener();
		};
		kernel.after(
			0,
			process,
			'registry',
			machine,
			notify,
			() => `${machine} hears of other instances`,
		);
	};
	return {
		instancesOf: (service) => {
			refresh();
			const all = registry.instancesOf(service);
			if (!isStale || kernel.faults.weight('discovery.stale') === 0) return all;
			return [...all.slice(0, -1), formerInstance];
		},
		onChange: (listener) => {
			listeners.add(listener);
			return () => listeners.delete(listener);
		},
	};
}
