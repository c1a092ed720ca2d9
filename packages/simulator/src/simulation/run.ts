import type { App } from 'flotilla';
import { type DriveEnd, type DriveFailure, type DriveOptions, drive } from '../drive/drive.ts';
import { nameOf } from '../kernel/assertions.ts';
import { Chance } from '../kernel/chance.ts';
import { Kernel } from '../kernel/kernel.ts';
import { clearPlatformCaches } from '../machine/machine-app.ts';
import { describeWithCauses } from '../modules/import-failure.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { drawSwarm, selectFaults } from '../scenario/swarm.ts';
import { inspectVersions } from './inspect.ts';
import {
	type AppUrl,
	checkFocus,
	checkInstances,
	defaults,
	type SimulateOptions,
} from './options.ts';
import { borrowServers } from './postgres-servers.ts';
import type { Report } from './report.ts';
import { versionsOf } from './rollout.ts';
import { shardLayoutOf } from './shard-layout.ts';
import { SimulatedWorld } from './simulated-world.ts';
import { referenceOptionsOf } from './single-process.ts';
import { startingPointOf } from './starting-point.ts';

/** Runs a seed: prepares a world, drives it to its end, and returns the report; `undefined` if it was interrupted. */
export async function runOnce(
	given: AppUrl,
	{ patience, ...chosen }: SimulateOptions & { readonly patience: number },
	scenario: Scenario,
): Promise<Report | undefined> {
	const app = chosen.oracles ? versionsOf(given, chosen).new : given;
	const options = chosen.oracles ? referenceOptionsOf(chosen) : chosen;
	const { seed, entries = defaults.entries, faults = defaults.faults } = options;
	selectFaults(faults);
	const { urls, load, versions } = await inspectVersions(app, options);
	const [inspected] = versions;
	checkInstances(inspected, options);
	checkFocus(inspected, options);
	const layout = shardLayoutOf(versions, options);
	using loans = new DisposableStack();
	const startingPoint = await startingPointOf(versions, options);
	const postgres = startingPoint?.servers ?? (await borrowServers(versions, options, loans));
	await clearPlatformCaches(load);
	const startedMs = performance.now();
	const only = options.only === undefined ? undefined : new Set(options.only);
	const weights = drawSwarm(new Chance(seed), faults, options.focus);
	const kernel = new Kernel({ seed, weights, selected: selectFaults(faults), only, entries });
	if (startingPoint) kernel.startWallMs = Date.parse(startingPoint.takenAt);
	const world = new SimulatedWorld({
		kernel,
		app: inspected,
		services: serviceNamesOf(versions),
		urls,
		load,
		options,
		hasInstances: chosen.instances !== 'one process' && chosen.instances !== 1,
		scenario,
		layout,
		postgres,
		startingPoint,
	});
	world.start();
	const drain: DriveOptions = options.drain === undefined ? {} : { drain: options.drain };
	const end = await drive(kernel, () => world.done, {
		...drain,
		patience,
		fetch: (...given) => world.fetch(...given),
		onConsole: ({ machine, method, text }) =>
			kernel.note(machine, 'console', text, () => `${method} ${text}`),
	});
	check(end, world);
	loans.defer(() => world.close());
	if (end.kind === 'interrupted') return undefined;
	const { trace, nowMs } = kernel;
	return {
		seed,
		...(startingPoint && { snapshotTakenAt: startingPoint.takenAt }),
		traceHash: trace.hash,
		checkpoints: trace.checkpoints,
		...world.conclude(),
		faults: kernel.faults.records,
		events: trace.count,
		virtualMs: nowMs,
		realMs: performance.now() - startedMs,
		entries: trace.entries,
	};
}

function serviceNamesOf(versions: readonly App[]): readonly string[] {
	const all = versions.flatMap(({ services }) => services.map(({ contract }) => contract.name));
	return [...new Set(all)];
}

function check(end: DriveEnd, world: SimulatedWorld): void {
	if (end.kind === 'idle') {
		world.fail('no progress', 'the scenario', 'nothing is left that could happen');
	} else if (end.kind === 'failed') {
		const { kind, machine, error } = end.failure;
		const remedy =
			kind === 'unhandled-rejection'
				? '\nNothing waits for this promise. Add `await`, or catch its error.'
				: '';
		const { text, frames } = describeWithCauses(error);
		// The simulator has made the error of a stuck event, so its stack says nothing about the app.
		const where = `on ${machine}: ${text}${remedy}${kind === 'stuck' ? '' : frames}`;
		const failure = kind === 'uncaught' || kind === 'unhandled-rejection' ? 'unhandled' : kind;
		world.fail(failure, headlineOf(end.failure), where);
	}
}

/** The same for all seeds and instances, so that they count as one finding. */
function headlineOf({ kind, machine, error, escape: escaped }: DriveFailure): string {
	if (kind === 'stuck') return `an endless loop in ${machine.replace(/-\d+$/, '')}`;
	return kind === 'escape' ? (escaped?.name ?? 'escape') : nameOf(error);
}
