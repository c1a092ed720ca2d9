import { type Command, Option } from 'commander';
import { wholeNumber } from '../terminal/arguments.ts';
import { addPaging, operatorCommand } from './operator-command.ts';

/** `flotilla events`: shows event logs and their readers. */
export function addEvents(cli: Command): void {
	const about = 'Inspect event logs, subscribers, projections and aggregates';
	const add = operatorCommand(cli, 'events', about, async () => ({
		...(await import('../admin/events.ts')),
		...(await import('../admin/streams.ts')),
	}));
	const count = new Option('--count <N>', 'the number of events per log').default(20);
	addPaging(add('list', 'List the subscribers of each log, with their backlog'));
	add('tail', 'Print the newest events', '--count 100', '--key 7f3a --follow')
		.option('--key <KEY>', 'only events with this ordering key')
		.addOption(count.argParser(wholeNumber(1, 500)))
		.option('--follow', 'keep printing new events');
	addPaging(add('projections', 'List projections with their lag'));
	add('rebuild', 'Rebuild a projection in new tables, then switch to them', 'popular').argument(
		'<PROJECTION>',
		'its name, or SERVICE/NAME',
	);
	add(
		'show',
		'Show the history and state of an aggregate',
		'order/7f3a',
		'order/7f3a --at 2026-03-01T12:00Z',
	)
		.argument('<AGGREGATE>', 'the aggregate, as NAME/ID')
		.option('--tenant <TENANT>', 'the tenant that has it')
		.option('--at <TIME>', 'as of this time, or of this version')
		.option('--count <N>', 'the number of recent events', wholeNumber(1, 100), 20);
	add('verify', 'Verify the hash chain of all aggregates; exit with 1 if it is damaged').option(
		'--head <HEAD>',
		'a head printed by an earlier run, which the chain must still contain',
	);
	add('export', 'Export the aggregate events of a service as JSON lines', 'orders > orders.jsonl')
		.argument('<SERVICE>', 'the service with the aggregates')
		.option(
			'--keys',
			'include the encryption keys of personal data; erasure does not reach this copy',
		);
	add(
		'import',
		'Import exported events, and deliver the new ones to subscribers',
		'orders orders.jsonl',
	)
		.argument('<SERVICE>', 'the service with the aggregates')
		.argument('<FILE>', 'the output of `flotilla events export`');
}
