import { Argument, type Command } from 'commander';
import { addPaging, operatorCommand } from './operator-command.ts';

/** `flotilla transactions`: shows prepared transactions of several services, and decides about them. */
export function addTransactions(cli: Command): void {
	const about = 'List or resolve two-phase commits that are in doubt';
	const add = operatorCommand(cli, 'transactions', about, () => import('../admin/transactions.ts'));
	const outcome = new Argument('<OUTCOME>', 'the outcome to force if no coordinator responds');
	addPaging(add('list', 'List prepared transactions that are waiting for their coordinator'));
	add(
		'decide',
		'Resolve a transaction by asking its coordinator, or else force an outcome',
		'wallets/0197-… abort',
	)
		.argument('<ID>', 'the id of the transaction')
		.addArgument(outcome.choices(['commit', 'abort']));
}
