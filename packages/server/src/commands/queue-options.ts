import { type Command, Option } from 'commander';
import { parseTime } from '../terminal/arguments.ts';

/** Adds the filters that jobs and sagas share. */
export function addQueueFilter(command: Command, states: readonly string[]): Command {
	return command
		.option('--command <NAME>', 'only this command: orders@1/checkOut, or checkOut')
		.addOption(new Option('--state <STATE>', 'only this state').choices(states))
		.option('--failing', 'only those that have failed or are being retried')
		.option('--error <TEXT>', 'only those whose last error contains this text')
		.option(
			'--since <TIME>',
			'only those created since: 2h, 2026-05-31 or 2026-05-31T14:00Z',
			parseTime,
		)
		.option('--until <TIME>', 'only those created before this time', parseTime);
}
