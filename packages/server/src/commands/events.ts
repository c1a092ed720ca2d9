import { addPaging, operatorCommand } from './operator-command.ts';
import { wholeNumber } from '../terminal/arguments.ts';
import { type Command, Option } from 'commander';

/** `flotilla events`: shows event logs, and retries or drops parked keys. */
export function addEvents(program: Command): void {
	const about = 'Lists undelivered events by reader; retries or drops parked keys';
	const add = operatorCommand(program, 'events', about, async () => ({
		...(await import('../admin/events.ts')),
		...(await import('../admin/streams.ts')),
	}));
	const count = new Option('--count <N>', 'how many of each log').default(20);
	const reader = ['<READER>', 'the subscribing service'] as const;
	addPaging(add('list', 'Lists the readers of each log and their undelivered events'));
	add('tail', 'Prints the newest events', '--count 100', '--key 7f3a --follow')
		.option('--key <KEY>', 'only events with this ordering key')
		.addOption(count.argParser(wholeNumber(1, 500)))
		.option('--follow', 'continue with new events until Ctrl-C');
	addPaging(add('projections', 'Lists projections with their lag'));
	add(
		'rebuild',
		'Builds a projection again beside its tables, then switches to the new ones',
		'popular',
	).argument('<PROJECTION>', 'its name, or SERVICE/NAME');
	addPaging(add('parked', 'Lists the parked keys, whose first event keeps failing'));
	add('retry', 'Retries the events of parked keys now', 'mail', 'mail 7f3a')
		.argument(...reader)
		.argument('[KEY]', 'the ordering key (default: all parked keys)');
	add('drop', 'Drops the event that blocks a parked key: this reader never gets it', 'mail 7f3a')
		.argument(...reader)
		.argument('<KEY>', 'the ordering key')
		.option('--from <SERVICE>', 'the emitting service, if several logs have the key parked');
	add(
		'show',
		'Prints the history and the state of an aggregate',
		'order/7f3a',
		'order/7f3a --at 2026-03-01T12:00Z',
	)
		.argument('<AGGREGATE>', 'the name of the aggregate, a slash, and the id')
		.option('--at <TIME>', 'as of this time, or of this version')
		.option('--count <N>', 'how many of the last events', wholeNumber(1, 100), 20);
	add(
		'verify',
		'Checks the hash chain over the events of aggregates; exits with 1 on damage',
	).option(
		'--head <HEAD>',
		'a head that an earlier run has printed: its service must still have that history',
	);
	add(
		'export',
		'Prints the events of all aggregates of a service as JSON lines',
		'orders > orders.jsonl',
	)
		.argument('<SERVICE>', 'the service with the aggregates')
		.option('--keys', 'with the keys of persons: no erasure reaches this copy');
	add(
		'import',
		'Appends exported events that a service lacks; its subscribers get them',
		'orders orders.jsonl',
	)
		.argument('<SERVICE>', 'the service with the aggregates')
		.argument('<FILE>', 'the output of `flotilla events export`');
}
