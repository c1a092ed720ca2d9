import type { Command } from 'commander';
import { operatorCommand } from '../project/operator-command.ts';

/** `flotilla feeds`: shows, retries or drops the messages that feeds have rejected. */
export function addFeeds(program: Command): void {
	const about = 'Lists, retries or drops the messages that feeds have rejected';
	const add = operatorCommand(program, 'feeds', about, () => import('./feeds.ts'));
	const feed = ['<FEED>', 'the name of its contract'] as const;
	const cursor = ['<CURSOR>', "the place of a message, or 'all'"] as const;
	add('rejected', 'Lists the rejected messages with their errors');
	add('retry', "Judges rejected messages again, by today's contract", 'carrier all')
		.argument(...feed)
		.argument(...cursor);
	add('drop', 'Forgets rejected messages', 'carrier 17@1767225600000')
		.argument(...feed)
		.argument(...cursor);
}
