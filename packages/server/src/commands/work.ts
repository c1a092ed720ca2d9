import { type Command, Option } from 'commander';
import type { WorkKind } from 'flotilla/admin';
import { addBulk, addPaging, operatorCommand, shardOption } from './operator-command.ts';

const KINDS: readonly WorkKind[] = ['event', 'job', 'saga', 'projection', 'connector'];

/** `flotilla work`: lists, retries and discards failed work of every kind. */
export function addWork(cli: Command): void {
	const about = 'List, retry or discard failed work of every kind';
	const add = operatorCommand(cli, 'work', about, () => import('../admin/work.ts'));
	const id = 'the id that `flotilla work` and the log show';
	addPaging(add('list', 'List the work whose last attempt has failed', '', '--state failed'))
		.addOption(kindOption())
		.addOption(stateOption('only work in this state'));
	addChoice(add('show', 'Print failed work with its payload and its error', 'mail/7f3a')).argument(
		'<ID>',
		id,
	);
	addBulk(addChoice(add('retry', 'Retry failed work now', 'mail/7f3a', '--all --kind job')))
		.argument('[ID]', id)
		.option('--all', 'retry all failed work of one --kind')
		.addOption(stateOption('with --all: only work in this state'));
	addChoice(
		add('discard', 'Give up a failed job, event or message', 'mail/7f3a --service orders'),
	).argument('<ID>', id);
}

/** Adds the options that choose between pieces of work with the same id. */
function addChoice(command: Command): Command {
	return command
		.addOption(kindOption())
		.option('--service <NAME>', 'only this service')
		.addOption(shardOption())
		.option('--instance <NAME>', 'only this process, as named by flotilla status');
}

function kindOption(): Option {
	return new Option('--kind <KIND>', 'only this kind of work').choices(KINDS);
}

function stateOption(description: string): Option {
	return new Option('--state <STATE>', description).choices(['retrying', 'failed']);
}
