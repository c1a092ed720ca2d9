import { dirname } from 'node:path';
import { type ConsoleOptions, openConsole } from '@flotilla/console';
import type { Collector } from '@flotilla/opentelemetry/collector';
import type { RunningApp } from '@flotilla/server/project';
import { telemetryFolder, warn } from '@flotilla/server/project';
import { findOperationsPorts, remoteEndpoint } from '../project/operations-port.ts';

interface ServedConsole extends Pick<ConsoleOptions, 'isDevelopment' | 'injectFault'> {
	/** The data folder with the telemetry. */
	readonly data: string;
	/** The data folders of processes or fleets, as `--data` names them; `undefined` for all that run here. */
	readonly processes: readonly (string | undefined)[];
	/** Whether it also shows the work of the app at `FLOTILLA_ADMIN_ADDRESS`. */
	readonly hasRemote?: boolean;
}

/** Serves the console on the port of a collector. */
export function serveConsole(
	collector: Collector,
	{ data, processes, hasRemote, ...options }: ServedConsole,
): AsyncDisposable {
	const dataDirectories = () => processes.flatMap(runningOn);
	const address = process.env.FLOTILLA_ADMIN_ADDRESS;
	const remote = address && hasRemote ? remoteEndpoint(address) : undefined;
	return openConsole({
		...options,
		remote,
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
