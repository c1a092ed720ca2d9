import { addPaging, operatorCommand } from './operator-command.ts';
import type { Command } from 'commander';

/** `flotilla sagas`: shows how far sagas are, and decides about those that cannot go on. */
export function addSagas(program: Command): void {
	const about = 'Shows how far sagas are, and decides about those that cannot go on';
	const add = operatorCommand(program, 'sagas', about, () => import('../admin/sagas.ts'));
	const saga = ['<ID>', 'the id of the saga'] as const;
	const id = '5e0c…';
	addPaging(add('list', 'Lists the sagas, those that need a decision first'))
		.option('--open', 'only sagas that have not ended')
		.option('--failing', 'only sagas that are blocked or being retried');
	add('show', 'Prints a saga with its steps and its last error', id).argument(...saga);
	add('retry', 'Lets a blocked or failing saga go on now', id).argument(...saga);
	add('compensate', 'Compensates the steps of a saga that has not ended', id).argument(...saga);
}
