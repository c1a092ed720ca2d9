import { availableParallelism, cpus } from 'node:os';

/** Longer than the start of a process, so that a sample includes the job that started last. */
const SAMPLE_MS = 1_500;
/** Another job starts when at least this many cores were idle during a sample. */
const IDLE_CORES = 0.25;
/** With fewer idle cores than this, an extra job that ends has no successor. */
const BUSY_BELOW_CORES = 0.05;
/** More would overload the machine, and the database server, when all of them stop waiting. */
const EXTRA_JOBS = 2;

/** The CPU time that the whole machine has used. */
const busyMs = () =>
	cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);

/** In a container with a CPU limit, the load of the machine says nothing about our cores. */
export const fixedJobs = () =>
	cpus().length === availableParallelism() ? undefined : availableParallelism() + 1;

/**
 * Calls `run` for each job, in order. One job runs for each core. Many tests mostly wait for
 * timeouts and restarts, so up to two more start while cores are idle. Such a place is filled again
 * until a sample finds the machine busy. `jobs` sets a fixed number instead.
 */
export async function runQueue(queue, run, options = {}) {
	const { jobs, cores = availableParallelism(), busy = busyMs, sampleMs = SAMPLE_MS } = options;
	const waiting = [...queue];
	const running = new Set();
	const startNext = () => {
		const job = run(waiting.shift()).finally(() => running.delete(job));
		running.add(job);
	};
	let sample = { atMs: performance.now(), busyMs: busy() };
	let places = jobs ?? cores;
	while (waiting.length > 0) {
		if (running.size < places) {
			startNext();
			continue;
		}
		await settledOrElapsed(running, sample.atMs + sampleMs - performance.now());
		const now = { atMs: performance.now(), busyMs: busy() };
		if (now.atMs - sample.atMs < sampleMs) continue;
		const idleCores = cores - (now.busyMs - sample.busyMs) / (now.atMs - sample.atMs);
		places = jobs ?? placesFor(idleCores, running.size, cores);
		sample = now;
	}
	await Promise.all(running);
}

function placesFor(idleCores, running, cores) {
	if (idleCores < BUSY_BELOW_CORES) return cores;
	const wanted = idleCores >= IDLE_CORES ? running + 1 : running;
	return Math.min(Math.max(wanted, cores), cores + EXTRA_JOBS);
}

async function settledOrElapsed(promises, ms) {
	const { promise: elapsed, resolve } = Promise.withResolvers();
	const timer = setTimeout(resolve, Math.max(ms, 1));
	await Promise.race([elapsed, ...promises]).finally(() => clearTimeout(timer));
}
