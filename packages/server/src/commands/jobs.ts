import type { Command } from 'commander';
import { addPaging, operatorCommand } from './operator-command.ts';

/** `flotilla jobs`: shows the jobs that have not ended, and decides about those that failed. */
export function addJobs(cli: Command): void {
	const about = 'List, retry or discard background jobs';
	const add = operatorCommand(cli, 'jobs', about, () => import('../admin/jobs.ts'));
	const job = ['<ID>', 'the id of the job'] as const;
	const id = '0197-…';
	addPaging(add('list', 'List pending and failed jobs')).option(
		'--failing',
		'only jobs that have failed at least once',
	);
	add('show', 'Show a job with its input and last error', id).argument(...job);
	add('retry', 'Run a failed or delayed job now', id, 'every/closeDay').argument(...job);
	add('discard', 'Delete a job', id).argument(...job);
}
