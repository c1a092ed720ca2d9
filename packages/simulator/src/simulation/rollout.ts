import type { Kernel } from '../kernel/kernel.ts';
import type { FleetOfMachines } from '../machine/fleet-of-machines.ts';
import { selectFaults } from '../scenario/swarm.ts';
import { type AppUrl, defaults, type SimulateOptions, urlsOf } from './options.ts';

const POLL_INTERVAL_MS = 100;

/**
 * Returns the versions of a run.
 *
 * @throws {TypeError} The app is not in the directory of the new version.
 */
export function versionsOf(app: AppUrl, { rollout }: SimulateOptions): ReturnType<typeof urlsOf> {
	const own = urlsOf(app);
	if (rollout === undefined) return own;
	const given = urlsOf(rollout);
	if (!given.new.endsWith('/')) return given;
	if (!own.new.startsWith(given.new)) {
		throw new TypeError(
			`The app ${own.new} is not in ${given.new}, the directory of the new version.`,
		);
	}
	return { old: given.old + own.new.slice(given.new.length), new: own.new };
}

/** Returns the directories of the two versions, if the rollout names directories. */
export function checkoutsOf({ rollout }: SimulateOptions): readonly string[] {
	return rollout === undefined
		? []
		: Object.values(urlsOf(rollout)).filter((url) => url.endsWith('/'));
}

/** Whether a scenario expects processes to end. Another one would report the restarts themselves. */
export function bearsRestarts({
	faults = defaults.faults,
}: Pick<SimulateOptions, 'faults'>): boolean {
	return selectFaults(faults).some((name) => name === 'process.stop' || name === 'process.crash');
}

interface RolloutParts {
	readonly kernel: Kernel;
	readonly machines: FleetOfMachines;
	/** The time over which the changes are spread. Faults make them take longer. */
	readonly forMs: number;
	/** Sets the version with which a machine starts next. */
	readonly install: (machine: string, version: 'old' | 'new') => void;
}

/**
 * Rolls the new version out, back, and out again, as an orchestrator does: the instances of a service stop one
 * after another, each when all are ready. The services do not wait for each other.
 *
 * @returns A function that returns whether the rollout has ended.
 */
export function rollOut({ kernel, machines, forMs, install }: RolloutParts): () => boolean {
	const services = Map.groupBy(machines.instances, (name) => name.replace(/-\d+$/, ''));
	const plans = [...services].map(([service, names]) => {
		const random = kernel.chance.stream(`rollout of ${service}`);
		const changes = (['new', 'old', 'new'] as const).flatMap((version) =>
			names.map((name) => ({ name, version })),
		);
		const backoffMaxMs = forMs / changes.length;
		const nextIn = (ms: number): void => void kernel.after(ms, undefined, 'rollout', service, next);
		function next(): void {
			const change = names.every((name) => machines.machine(name).ready) && changes.shift();
			if (change) {
				install(change.name, change.version);
				machines.stop(change.name);
			}
			if (changes.length > 0) nextIn(change ? backoffMaxMs * random.next() : POLL_INTERVAL_MS);
		}
		nextIn(backoffMaxMs * random.next());
		return changes;
	});
	return () => plans.every((changes) => changes.length === 0);
}
