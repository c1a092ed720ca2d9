import { url } from 'node:inspector';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

const DEBUGGED = 'flotilla.isDebugged';

/**
 * Whether a debugger can pause this thread. A run may then take any real time, because the
 * developer may be at a breakpoint.
 */
export function isDebugged(): boolean {
	return url() !== undefined || getEnvironmentData(DEBUGGED) === true;
}

/** Passes this on to threads that start later, because Node notifies only the main thread. */
export function notifyWorkersOfDebugger(): void {
	setEnvironmentData(DEBUGGED, isDebugged());
}
