import { main as runServerCommand } from '@flotilla/server/cli';
import { addCollect } from '../../collect/command.ts';
import { addConsoleCommands } from '../../console/command.ts';
import { addMembers } from '../../members/command.ts';

/** Runs a command of a build: one of the server, or one that operates a fleet. None of them simulates or injects faults. */
export function main(args: readonly string[]): Promise<void> {
	return runServerCommand(args, (cli) => {
		addMembers(cli);
		cli.commandsGroup('Observe:');
		addConsoleCommands(cli);
		addCollect(cli);
	});
}
