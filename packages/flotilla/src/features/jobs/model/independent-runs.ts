import type { NewJob } from './job.ts';

/**
 * Splits jobs into consecutive runs, within which the order of writing does not matter: a job with a job key shares neither
 * that key nor its ordering key with another job of its run. Jobs without a job key are written in order, so they may share one.
 */
export function independentRuns(jobs: readonly NewJob[]): readonly (readonly NewJob[])[] {
	let run: NewJob[] = [];
	const runs = [run];
	const jobKeys = new Set<string>();
	/** Whether the job with each ordering key has a job key. */
	const orderingKeys = new Map<string, boolean>();
	for (const job of jobs) {
		const { jobKey, orderingKey } = job;
		const earlier = orderingKey === undefined ? undefined : orderingKeys.get(orderingKey);
		const mustWait =
			jobKey === undefined ? earlier === true : earlier !== undefined || jobKeys.has(jobKey);
		if (mustWait) {
			run = [];
			runs.push(run);
			jobKeys.clear();
			orderingKeys.clear();
		}
		run.push(job);
		if (jobKey !== undefined) jobKeys.add(jobKey);
		if (orderingKey !== undefined) orderingKeys.set(orderingKey, jobKey !== undefined);
	}
	return runs;
}
