import type { Command } from 'commander';
import type { JobSummary } from 'flotilla/admin';
import { addBulk, addPaging, operatorCommand, shardOption } from './operator-command.ts';
import { addQueueFilter } from './queue-options.ts';

const STATES: readonly JobSummary['state'][] = ['due', 'delayed', 'retrying', 'failed'];

/** `flotilla jobs`: shows the jobs that have not ended, and decides about those that failed. */
export function addJobs(cli: Command): void {
	const about = 'List, retry or discard background jobs';
	const add = operatorCommand(cli, 'jobs', about, () => import('../admin/jobs.ts'));
	const id = '0197-…';
	addPaging(
		addFilter(add('list', 'List pending and failed jobs', '', '--state failed --since 2h')),
	).option('--id <ID>', 'only this job');
	add('show', 'Show a job with its input and last error', id).argument('<ID>', 'the id of the job');
	addChoice(
		add(
			'retry',
			'Run failed or delayed jobs now',
			id,
			'every/closeDay',
			'--state failed --per-second 20',
		),
	);
	addChoice(add('discard', 'Cancel jobs: delete them', id, '--command remind --dry-run'));
	const command = ['<COMMAND>', 'the command of the jobs, as SERVICE.COMMAND'] as const;
	addPaging(add('lanes', 'List the commands whose jobs are paused, limited or running'));
	add('pause', 'Start no more jobs of a command', 'mailer.receipt').argument(...command);
	add('resume', 'Start the jobs of a paused command again', 'mailer.receipt').argument(...command);
}

function addFilter(command: Command): Command {
	return addQueueFilter(command, STATES).option('--key <KEY>', 'only jobs with this key');
}

/** Adds the ways to choose the jobs to change. */
function addChoice(command: Command): Command {
	return addBulk(addFilter(command))
		.argument('[ID]', 'the id of one job, instead of a filter')
		.option('--service <NAME>', 'only this service')
		.addOption(shardOption())
		.option('--all', 'all jobs, without a filter');
}
