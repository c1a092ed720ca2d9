import { addressOption } from '@flotilla/server/cli';
import type { Command } from 'commander';

/** `flotilla members`: shows and replaces the members that replicate the databases. */
export function addMembers(cli: Command): void {
	const parent = cli
		.command('members')
		.description('List or replace the members of replicated databases')
		.helpCommand(false);
	const add = (name: string, description: string, help: string): Command =>
		parent
			.command(name, { isDefault: name === 'list' })
			.description(description)
			.option(
				'--members <LIST>',
				'one or more members, as a=HOST:PORT,... (default: the configured ones)',
			)
			.option('--data <DIR>', 'in a mesh: the data directory of a member, whose certificate to use')
			.addOption(addressOption().conflicts(['members', 'config']))
			.option('--config <FILE>', 'the configuration file (default: flotilla.config.ts)')
			.option('--json', 'print one JSON object per member')
			.addHelpText('after', help);
	add('list', 'Show the leader and the lag of each member', LIST).action(async (options) =>
		// Timers or servers of the imported module must not keep the process alive.
		process.exit(await (await import('./members.ts')).list(options)),
	);
	add('replace', 'Replace a lost member, and wait until the new one can vote', REPLACE)
		.argument('<MEMBER>', 'the name of the lost member')
		.requiredOption(
			'--by <MEMBER>',
			'the new member, with an empty data directory, as NAME or NAME=HOST:PORT',
		)
		.action(async (member: string, options) =>
			process.exit(await (await import('./members.ts')).replace(member, options)),
		);
}

const LIST = `
Examples:
  flotilla members
  flotilla members list --members a=10.0.0.1:7500 --json

Exit codes: 0 there is a leader, 1 there is none, 2 it could not ask`;

const REPLACE = `
Examples:
  flotilla members replace c --by d=10.0.0.4:7500
  flotilla members replace c --by c`;
