import type { Command } from 'commander';
import { addBackupCommands } from './backup.ts';
import { createCli, runCommand, withEnvFiles } from './cli.ts';
import { addMesh } from './mesh.ts';
import { addMigrate } from './migrate.ts';
import { addOperatorCommands } from './operator-commands.ts';
import { addRun } from './run.ts';
import { addShards } from './shards.ts';
import { addUp } from './up.ts';

/**
 * Runs one of the commands that production needs. The launcher `flotilla` calls it where `@flotilla/cli`, which has
 * these commands and all others, is not installed.
 *
 * @param args The arguments after `flotilla`.
 * @param addMore Adds the commands that only a build has.
 */
export function main(args: readonly string[], addMore?: (cli: Command) => void): Promise<void> {
	return runCommand(args, (appArguments) => {
		const cli = createCli();
		cli.commandsGroup('Run and deploy:');
		addRun(cli, appArguments);
		addUp(cli);
		addMigrate(cli);
		addShards(cli);
		addBackupCommands(cli);
		addMesh(cli);
		cli.commandsGroup('Operate a running app:');
		addOperatorCommands(cli);
		addMore?.(cli);
		const hint = 'The commands for development need `npm install --save-dev @flotilla/cli`.';
		return withEnvFiles(cli).showHelpAfterError(hint).addHelpText('after', hint);
	});
}
