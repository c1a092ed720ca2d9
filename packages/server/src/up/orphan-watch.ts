import { Worker } from 'node:worker_threads';

/** Runs in its own thread, because an endless loop in the app would block it otherwise. */
const WATCH = `
	const { workerData } = require('node:worker_threads');
	const timer = setInterval(() => {
		if (process.ppid === workerData.parent) return;
		clearInterval(timer);
		setTimeout(() => process.kill(process.pid, 'SIGKILL'), workerData.orphanMs);
	}, 500);
`;

/**
 * Stops this process after its parent has ended, even if the parent was killed.
 *
 * @param orphanMs How long it may then take to stop gracefully.
 */
export function endAfterParent(orphanMs = 3_000): void {
	process.once('disconnect', () => {
		// On Windows, a signal would not reach the listeners.
		if (!process.emit('SIGTERM', 'SIGTERM')) process.kill(process.pid, 'SIGTERM');
	});
	// The channel must not keep a process alive that has finished.
	process.channel?.unref();
	const workerData = { parent: process.ppid, orphanMs };
	new Worker(WATCH, { eval: true, execArgv: [], workerData }).unref();
}
