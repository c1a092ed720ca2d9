import type { TargetArguments } from '@flotilla/server/admin';
import { addTarget } from '@flotilla/server/cli';
import type { Command } from 'commander';

/** `flotilla status`: shows the running processes and their ways to each other. */
export function addStatus(program: Command): void {
	addTarget(program.command('status'))
		.description('Lists the running processes, broken connections, and events that wait')
		.addHelpText('after', '\nExamples:\n  flotilla status\n  flotilla status --json | jq .links')
		.action(async (options: TargetArguments) => (await import('./status.ts')).status(options));
}
