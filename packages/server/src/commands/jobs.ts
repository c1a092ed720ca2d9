import { addPaging, operatorCommand } from './operator-command.ts';
import type { Command } from 'commander';

/** `flotilla jobs`: shows the jobs that have not ended, and decides about those that failed. */
export function addJobs(program: Command): void {
	const about = 'Shows which commands wait to run, and decides about those that failed';
	const add = operatorCommand(program, 'jobs', about, () => import('../admin/jobs.ts'));
	const job = ['<ID>', 'the id of the job'] as const;
	const id = '0197-…';
	addPaging(add('list', 'Lists the jobs, those that need a decision first')).option(
		'--failing',
		'only jobs that have failed at least once',
	);
	add('show', 'Prints a job with its input and its last error', id).argument(...job);
	add('retry', 'Retries a job now', id, 'every/closeDay').argument(...job);
	add('drop', 'Deletes a job: it never runs again', id).argument(...job);
}
