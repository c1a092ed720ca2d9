import type { Command } from 'commander';
import { addPaging, operatorCommand } from './operator-command.ts';

/** `flotilla connectors`: shows, retries or drops the messages that inbound connectors have rejected. */
export function addConnectors(program: Command): void {
	const about = 'List, retry or delete broker messages that connectors rejected';
	const add = operatorCommand(program, 'connectors', about, () => import('../admin/connectors.ts'));
	const connector = ['<CONNECTOR>', 'the name of the inbound connector'] as const;
	const cursor = ['<CURSOR>', "the cursor of a message, or 'all'"] as const;
	addPaging(add('rejected', 'List rejected messages with their errors'));
	add('retry', 'Validate rejected messages again, against the current contract', 'carrier all')
		.argument(...connector)
		.argument(...cursor);
	add('drop', 'Delete rejected messages', 'carrier 17@1767225600000')
		.argument(...connector)
		.argument(...cursor);
}
