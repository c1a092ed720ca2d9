import { dirname } from 'node:path';
import { type ConsoleOptions, openConsole } from '@flotilla/console';
import type { Collector } from '@flotilla/opentelemetry/collector';
import { findOperationsPorts } from '../project/operations-port.ts';
import { telemetryFolder, warn } from '../project/telemetry.ts';

interface ServedConsole extends Pick<ConsoleOptions, 'isDevelopment' | 'injectFault'> {
	/** The data folder with the telemetry. */
	readonly data: string;
	/** The data folders of processes or fleets, as `--data` names them; `undefined` for all that run here. */
	readonly processes: readonly (string | undefined)[];
}

/** Serves the console on the port of a collector. */
export function serveConsole(
	collector: Collector,
	{ data, processes, ...options }: ServedConsole,
): AsyncDisposable {
	const dataFolders = () => processes.flatMap(runningOn);
	return openConsole({ ...options, collector, folder: telemetryFolder(data), dataFolders, warn });
}

function runningOn(folder: string | undefined): readonly string[] {
	try {
		const folders = findOperationsPorts(folder).map(({ data }) => data);
		// The folders within that of a process belong to its threads.
		return folders.filter((data) => !folders.includes(dirname(data)));
	} catch {
		// No process of this user runs there now.
		return [];
	}
}
