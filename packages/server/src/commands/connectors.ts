import { addPaging, operatorCommand } from './operator-command.ts';
import type { Command } from 'commander';

/** `flotilla connectors`: shows, retries or drops the messages that inbound connectors have rejected. */
export function addConnectors(program: Command): void {
	const about = 'Lists, retries or drops the messages that inbound connectors have rejected';
	const add = operatorCommand(program, 'connectors', about, () => import('../admin/connectors.ts'));
	const connector = ['<CONNECTOR>', 'the name of its contract'] as const;
	const cursor = ['<CURSOR>', "the place of a message, or 'all'"] as const;
	addPaging(add('rejected', 'Lists the rejected messages with their errors'));
	add('retry', "Judges rejected messages again, by today's contract", 'carrier all')
		.argument(...connector)
		.argument(...cursor);
	add('drop', 'Forgets rejected messages', 'carrier 17@1767225600000')
		.argument(...connector)
		.argument(...cursor);
}
