import { exitCodes, flagsOf, printRows, UsageError } from '@flotilla/server/cli';
import {
	groupOf,
	type OpenProject,
	openProject,
	type ProcessGroup,
} from '@flotilla/server/project';
import { readMeasurement } from './from-file.ts';
import { measurementOfTelemetry } from './from-telemetry.ts';
import { keyOf, type Measurement, planCapacity } from './plan.ts';
import { planText } from './text.ts';

export interface CapacityOptions {
	readonly rate: number;
	readonly from?: readonly string[];
	/** Milliseconds. */
	readonly last?: number;
	readonly coreHour?: number;
	readonly machines: number;
	readonly connections?: number;
	readonly json?: boolean;
}

const LAST_MS = 900_000;
/** The default of PostgreSQL. */
const CONNECTIONS = 100;

/**
 * Prints the plan for a rate.
 *
 * @returns The exit code.
 * @throws {UsageError} The measurements are missing, or do not fit the app or each other.
 */
export async function capacity(
	path: string | undefined,
	options: CapacityOptions,
): Promise<number> {
	const { rate, from, last = LAST_MS, coreHour, machines, json } = options;
	const opened = await openProject(path, flagsOf({ ...options }));
	const measurements = from?.map(readMeasurement) ?? [await measurementOfTelemetry(opened, last)];
	const connections = options.connections ?? (opened.settings.databases ? CONNECTIONS : undefined);
	const groups = measuredGroups(opened, measurements);
	const question = { rate, groups, measurements, machines, connections, coreHour };
	const plan = planCapacity(question);
	printRows([plan], json, () => planText(question, plan));
	return plan.bottleneck && plan.bottleneck.rate <= rate ? exitCodes.found : exitCodes.ok;
}

/** Returns the kinds of processes that were measured, with their configuration if they have one. */
function measuredGroups(
	{ app, groups }: OpenProject,
	measurements: readonly Measurement[],
): readonly ProcessGroup[] {
	const kinds = new Map(
		measurements.flatMap(({ processes }) => processes.map((one) => [keyOf(one), one.services])),
	);
	if (measurements.some(({ processes }) => new Set(processes.map(keyOf)).size < kinds.size)) {
		throw new UsageError(
			'The measurements have different processes. Take all of them from one fleet.',
		);
	}
	return [...kinds].map(([key, serve]) => {
		const name = serve.length > 1 && serve.length === app.services.length ? app.name : key;
		const group = groups?.find((one) => keyOf(one) === key) ?? groupOf(app, name, { serve });
		if (keyOf(group) === key) return group;
		throw new UsageError(
			`A measured process ran ${key}, which '${app.name}' lacks. Name the app that was measured.`,
		);
	});
}
