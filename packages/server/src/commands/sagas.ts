import type { Command } from 'commander';
import { addPaging, operatorCommand } from './operator-command.ts';

/** `flotilla sagas`: shows how far sagas are, and decides about those that have failed. */
export function addSagas(cli: Command): void {
	const about = 'List, retry or compensate sagas (multi-step workflows)';
	const add = operatorCommand(cli, 'sagas', about, () => import('../admin/sagas.ts'));
	const saga = ['<ID>', 'the id of the saga'] as const;
	const id = '5e0c…';
	addPaging(add('list', 'List running and recently ended sagas'))
		.option('--open', 'only sagas that have not ended')
		.option('--failing', 'only sagas that have failed or are being retried');
	add('show', 'Show a saga with its steps and last error', id).argument(...saga);
	add('retry', 'Retry a failed saga now', id).argument(...saga);
	add('compensate', 'Stop a saga and compensate its completed steps', id).argument(...saga);
}
