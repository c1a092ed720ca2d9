import type { Command } from 'commander';
import type { TargetArguments } from '../project/operations-port.ts';
import { addTarget } from '../project/operator-command.ts';

/** `flotilla status`: shows the running processes and their ways to each other. */
export function addStatus(program: Command): void {
	addTarget(program.command('status'))
		.description('Lists the running processes, broken connections, and events that wait')
		.addHelpText('after', '\nExamples:\n  flotilla status\n  flotilla status --json | jq .links')
		.action(async (options: TargetArguments) => (await import('./status.ts')).status(options));
}
