import type { Command } from 'commander';
import { addAdmin } from './admin.ts';
import { addEvents } from './events.ts';
import { addJobs } from './jobs.ts';
import { addSagas } from './sagas.ts';
import { addStatus } from './status.ts';
import { addTransactions } from './transactions.ts';
import { addWork } from './work.ts';

/** Adds the commands that call the operator API of a running app. */
export function addOperatorCommands(cli: Command): void {
	addStatus(cli);
	addWork(cli);
	addJobs(cli);
	addSagas(cli);
	addEvents(cli);
	addTransactions(cli);
	addAdmin(cli);
}
