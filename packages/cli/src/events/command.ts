import { type Command, Option } from 'commander';
import { operatorCommand } from '../project/operator-command.ts';
import { wholeNumber } from '../terminal/arguments.ts';

/** `flotilla events`: shows event logs, and retries or drops parked keys. */
export function addEvents(program: Command): void {
	const about = 'Lists undelivered events by reader; retries or drops parked keys';
	const add = operatorCommand(program, 'events', about, () => import('./events.ts'));
	const count = new Option('--count <N>', 'how many of each log').default(20);
	const reader = ['<READER>', 'the subscribing service'] as const;
	add('list', 'Lists the readers of each log and their undelivered events');
	add('tail', 'Prints the newest events', '--count 100', '--key 7f3a --follow')
		.option('--key <KEY>', 'only events with this ordering key')
		.addOption(count.argParser(wholeNumber(1, 500)))
		.option('--follow', 'continue with new events until Ctrl-C');
	add('views', 'Lists the views of projections, with their lag');
	add(
		'rebuild',
		'Builds a view again beside its tables, then switches to the new ones',
		'popular',
	).argument('<PROJECTION>', 'its name, or SERVICE/NAME');
	add('parked', 'Lists the parked keys, whose first event keeps failing');
	add('again', 'Retries the events of parked keys now', 'mail', 'mail 7f3a')
		.argument(...reader)
		.argument('[KEY]', 'the ordering key (default: all parked keys)');
	add('drop', 'Drops the event that blocks a parked key: this reader never gets it', 'mail 7f3a')
		.argument(...reader)
		.argument('<KEY>', 'the ordering key');
}
