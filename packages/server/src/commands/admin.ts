import type { Command } from 'commander';
import type { AdminArguments } from '../admin/admin.ts';
import { addPaging, addTarget } from './operator-command.ts';

/** `flotilla admin`: lists and calls the admin operations of any feature. */
export function addAdmin(cli: Command): void {
	addPaging(addTarget(cli.command('admin')))
		.description('List or call the admin operations of any feature, including your own')
		.argument('[FEATURE]', 'the name of an admin contract; alone, it lists its operations')
		.argument('[OPERATION]', 'the operation to call')
		.argument('[INPUT...]', 'NAME=VALUE for each field, or one JSON object')
		.option('--instance <NAME>', 'only this process, as named by flotilla status')
		.addHelpText('after', EXAMPLES)
		.action(
			async (
				contract: string | undefined,
				name: string | undefined,
				input: string[],
				options: AdminArguments,
			) => {
				const { call, describe } = await import('../admin/admin.ts');
				if (contract === undefined || name === undefined) await describe(contract, options);
				else await call({ contract, name, input }, options);
			},
		);
}

const EXAMPLES = `
Examples:
  flotilla admin
  flotilla admin locks
  flotilla admin locks list --service orders
  flotilla admin jobs list failing=true --address 10.0.0.4:9090 --json`;
