import type { Command } from 'commander';
import type { TargetArguments } from '../admin/operations-port.ts';
import { addTarget } from './operator-command.ts';

/** `flotilla status`: shows the running processes and their ways to each other. */
export function addStatus(cli: Command): void {
	addTarget(cli.command('status'))
		.description('Show running processes, broken connections and event backlogs')
		.addHelpText('after', '\nExamples:\n  flotilla status\n  flotilla status --json | jq .links')
		.action(async (options: TargetArguments) =>
			(await import('../admin/status.ts')).status(options),
		);
}
