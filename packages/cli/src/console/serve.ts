import { dirname } from 'node:path';
import { type ConsoleOptions, openConsole } from '@flotilla/console';
import type { Collector } from '@flotilla/opentelemetry/collector';
import type { Server } from '@flotilla/server';
import { findOperationsPorts, remoteEndpoint } from '@flotilla/server/admin';
import { warn } from '@flotilla/server/cli';
import { telemetryDirectory } from '@flotilla/server/project';

interface ServedConsole extends Pick<ConsoleOptions, 'isDevelopment' | 'injectFault' | 'tls'> {
	/** The data directory with the telemetry. */
	readonly data: string;
	/** The data directories of processes or fleets, as `--data` names them; `undefined` for all that run here. */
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
		directory: telemetryDirectory(data),
		dataDirectories,
		warn,
	});
}

/** Serves the console of an app, if that has its own collector. Close it before the app. */
export function openConsoleOf(
	{ collector, dataDir: data }: Server,
	isDevelopment: boolean,
): AsyncDisposable | undefined {
	return collector && serveConsole(collector, { data, processes: [data], isDevelopment });
}

function runningOn(directory: string | undefined): readonly string[] {
	try {
		const directories = findOperationsPorts(directory).map(({ data }) => data);
		// The directories within that of a process belong to its threads.
		return directories.filter((data) => !directories.includes(dirname(data)));
	} catch {
		// No process of this user runs there now.
		return [];
	}
}
