import { addMigrate } from './migrate.ts';
import { addOperatorCommands } from './operator-commands.ts';
import { createProgram, runCommand } from './program.ts';
import { addRun } from './run.ts';
import { addUp } from './up.ts';

/**
 * Runs one of the commands that production needs. The launcher `flotilla` calls it where `@flotilla/cli`, which has
 * these commands and all others, is not installed.
 *
 * @param args The arguments after `flotilla`.
 */
export function main(args: readonly string[]): Promise<void> {
	return runCommand(args, (programArguments) => {
		const program = createProgram();
		program.commandsGroup('Run and deploy:');
		addRun(program, programArguments);
		addUp(program);
		addMigrate(program);
		program.commandsGroup('Operate a running app:');
		addOperatorCommands(program);
		const hint = 'The commands for development need `npm install --save-dev @flotilla/cli`.';
		return program.showHelpAfterError(hint).addHelpText('after', hint);
	});
}
