import { dirname } from 'node:path';
import { type ConsoleOptions, openConsole } from '@flotilla/console';
import type { Collector } from '@flotilla/opentelemetry/collector';
import type { RunningApp } from '@flotilla/server/project';
import { telemetryFolder, warn } from '@flotilla/server/project';
import { findOperationsPorts } from '../project/operations-port.ts';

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
	const dataDirectories = () => processes.flatMap(runningOn);
	return openConsole({
		...options,
		collector,
		directory: telemetryFolder(data),
		dataDirectories,
		warn,
	});
}

/** Adds the console to an app that has its own collector. Closing the result closes both. */
export function withConsole(running: RunningApp, isDevelopment: boolean): RunningApp {
	const { collector, data } = running;
	if (collector === undefined) return running;
	const opened = new AsyncDisposableStack();
	opened.use(running);
	opened.use(serveConsole(collector, { data, processes: [data], isDevelopment }));
	return { ...running, [Symbol.asyncDispose]: () => opened.disposeAsync() };
}

function runningOn(directory: string | undefined): readonly string[] {
	try {
		const folders = findOperationsPorts(directory).map(({ data }) => data);
		// The folders within that of a process belong to its threads.
		return folders.filter((data) => !folders.includes(dirname(data)));
	} catch {
		// No process of this user runs there now.
		return [];
	}
}
