import { addPaging, operatorCommand } from './operator-command.ts';
import { Argument, type Command } from 'commander';

/** `flotilla transactions`: shows prepared transactions of several services, and decides about them. */
export function addTransactions(program: Command): void {
	const about = 'Shows transactions of several services that are in doubt, and ends them';
	const add = operatorCommand(program, 'transactions', about, () => import('../admin/transactions.ts'));
	const outcome = new Argument('<OUTCOME>', 'the outcome if no coordinator answers');
	addPaging(add('list', 'Lists the prepared transactions that wait for their coordinator'));
	add(
		'decide',
		'Ends a transaction as its coordinator says, or as you say if that is lost',
		'wallets/0197-… abort',
	)
		.argument('<ID>', 'the id of the transaction')
		.addArgument(outcome.choices(['commit', 'abort']));
}
