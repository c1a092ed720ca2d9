import type { Worker } from 'node:worker_threads';

/** The least CPU time between two checks by which a thread counts as running. */
const PROGRESS_MS = 1;

/**
 * Calls `hung` when a worker thread has spent `limitMs` on computing or on waiting for something. Time in which the
 * process is paused, or the thread waits for a processor, does not count.
 *
 * @returns A function that ends the watch.
 */
export function watchWorker(worker: Worker, limitMs: number, hung: () => void): () => void {
	const everyMs = Math.min(limitMs / 10, 1_000);
	let spentMs = 0;
	let cpuMs: number | undefined;
	let checkedCpuMs: number | undefined;
	let checkedIdleMs = worker.performance.eventLoopUtilization().idle;
	const timer = setInterval(() => {
		const { idle } = worker.performance.eventLoopUtilization();
		const usedMs = (cpuMs ?? 0) - (checkedCpuMs ?? cpuMs ?? 0);
		// A pause of any length delays one check, so it counts as one interval at most.
		const waitedMs = usedMs < PROGRESS_MS ? everyMs : Math.min(idle - checkedIdleMs, everyMs);
		spentMs += usedMs + waitedMs;
		[checkedCpuMs, checkedIdleMs] = [cpuMs, idle];
		if (spentMs >= limitMs) return hung();
		worker.cpuUsage().then(
			({ user, system }) => {
				cpuMs = (user + system) / 1_000;
			},
			// The thread has not started yet, or has ended.
			() => {},
		);
	}, everyMs);
	return () => clearInterval(timer);
}
