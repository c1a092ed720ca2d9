import type { Mutant } from './mutant.ts';

const directory = 'packages/flotilla/src';
const limits = ['lanes keep their limits across instances'];
const heartbeats = ['heartbeats keep a long job alive'];
const schedules = ['a run of a schedule is repeated after a failure and after a crash'];

/** Bugs in the lanes, heartbeats, takeovers and keys of jobs. */
export const jobBugs: readonly Mutant[] = [
	{
		name: 'lane counts only the jobs of its instance',
		story: 'An instance knows how many jobs of a lane it runs, and asks for no more than it may.',
		file: `${directory}/features/jobs/model/lanes.ts`,
		changes: [['hasConcurrency(options) || options.perSecond', 'options.perSecond']],
		simulations: limits,
	},
	{
		name: 'lane frees a slot at the timeout',
		story: 'The call has failed, and the signal of its handler is aborted.',
		file: `${directory}/call/pending-call.ts`,
		changes: [['if (!awaitsHandler) this.#fail', 'this.#fail']],
		simulations: limits,
	},
	{
		name: 'lane frees a key when a saga has begun',
		story: 'The saga is durable from its start, so the job has done its part.',
		file: `${directory}/work/command.ts`,
		changes: [['call.supervisor?.report({ isDelegated: true });', '']],
		simulations: limits,
	},
	{
		name: 'heartbeat does not restart the timeout',
		story: 'A heartbeat reports progress, and the contract sets the time.',
		file: `${directory}/call/supervised-calls.ts`,
		changes: [['if (!this.#hasTimedOut) this.#restart();', '']],
		simulations: heartbeats,
	},
	{
		name: 'last heartbeat is lost when the job fails',
		story: 'Progress is reported once a second, and a handler that has ended makes none.',
		file: `${directory}/call/supervised-calls.ts`,
		changes: [['this.#pause?.cancel();\n\t\tthis.#report();', 'this.#pause?.cancel();']],
		simulations: heartbeats,
	},
	{
		name: 'job that was cancelled while it ran is retried',
		story: 'A cancellation comes too late for a job that has started.',
		file: `${directory}/features/jobs/store/job-keys.ts`,
		changes: [['job_key = null, is_cancelled = 1', 'job_key = null']],
		simulations: ['a cancelled job never starts'],
	},
	{
		name: 'job runs on without its lease',
		story: 'Its outcome will not be recorded, so the handler may as well finish.',
		file: `${directory}/features/jobs/runner/claimed-jobs.ts`,
		changes: [['for (const attempt of this.#running.keys()) attempt.abandon();', '']],
		simulations: ['an instance that has lost its lease aborts its job'],
	},
	{
		name: 'failed run of a schedule is not repeated',
		story: 'A schedule runs again anyway.',
		file: `${directory}/features/jobs/model/schedule.ts`,
		changes: [["(missed === 'all' || nowMs + decision.delayMs < dueMs)", 'Boolean(false)']],
		simulations: schedules,
	},
	{
		name: 'run of a schedule is skipped after a takeover',
		story: 'The instance that has gone has started this run, and runs must not repeat.',
		file: `${directory}/features/jobs/runner/attempt.ts`,
		changes: [['isSkipped(this.#schedule, job)', 'job.takeovers > 0']],
		simulations: schedules,
	},
];
