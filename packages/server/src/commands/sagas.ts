import type { Command } from 'commander';
import type { SagaSummary } from 'flotilla/admin';
import { addBulk, addPaging, operatorCommand } from './operator-command.ts';
import { addQueueFilter } from './queue-options.ts';

const STATES: readonly SagaSummary['state'][] = [
	'running',
	'waiting',
	'retrying',
	'compensating',
	'failed',
	'expected',
	'completed',
	'rejected',
	'compensated',
	'terminated',
];

/** `flotilla sagas`: shows how far sagas are, and decides about those that have failed. */
export function addSagas(cli: Command): void {
	const about = 'List, check, retry, compensate or terminate sagas (multi-step workflows)';
	const add = operatorCommand(cli, 'sagas', about, () => import('../admin/sagas.ts'));
	const id = '5e0c…';
	addPaging(
		addFilter(
			add('list', 'List running and recently ended sagas', '', '--state rejected --since 2h'),
		),
	)
		.option('--id <ID>', 'only the saga with this id or key')
		.option('--open', 'only sagas that have not ended');
	add('show', 'Show a saga with its steps and last error', id).argument(
		'<ID>',
		'the id of the saga',
	);
	add(
		'check',
		'Replay the unfinished sagas of a running app against the code here',
		'',
		'--address shop:9100',
	)
		.argument('[APP]', 'a module, or a directory with flotilla.config.ts, app.ts or src/app.ts')
		.option('--service <NAME>', 'only this service')
		.addHelpText(
			'after',
			'\nExit codes: 0 this code can continue them, 1 it cannot continue or check some, 2 the app cannot be asked',
		);
	addChoice(add('retry', 'Retry failed sagas now', id, '--state failed --per-second 20'));
	addChoice(
		add(
			'compensate',
			'Cancel sagas: stop them, and compensate their completed steps',
			id,
			'--command checkOut --until 7d',
		),
	);
	add('skip', 'Give up a compensation that keeps failing, and continue with the others', id)
		.argument('<ID>', 'the id of the saga')
		.option('--service <NAME>', 'only this service');
	addChoice(add('terminate', 'End sagas without compensation', id, '--id-prefix test- --dry-run'));
}

function addFilter(command: Command): Command {
	return addQueueFilter(command, STATES).option(
		'--id-prefix <TEXT>',
		'only sagas whose id or key begins with this text',
	);
}

/** Adds the ways to choose the sagas to change. */
function addChoice(command: Command): Command {
	return addBulk(addFilter(command))
		.argument('[ID]', 'the id of one saga, instead of a filter')
		.option('--service <NAME>', 'only this service')
		.option('--all', 'all sagas, without a filter');
}
