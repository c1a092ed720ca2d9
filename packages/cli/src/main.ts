import {
	addMigrate,
	addOperatorCommands,
	addRun,
	addUp,
	createProgram,
	runCommand,
} from '@flotilla/server/cli';
import type { Command } from 'commander';
import { addCall } from './call/command.ts';
import { addCapacity } from './capacity/command.ts';
import { addCollect } from './collect/command.ts';
import { addCompletion } from './completion/command.ts';
import { addConsoleCommands } from './console/command.ts';
import { addContract } from './contract/command.ts';
import { addDeploy } from './deploy/command.ts';
import { addDev } from './dev/command.ts';
import { addDrill } from './drill/command.ts';
import { addExplain } from './explain/command.ts';
import { addImage } from './image/command.ts';
import { addLoad } from './load/command.ts';
import { addMaelstrom } from './maelstrom/command.ts';
import { addMembers } from './members/command.ts';
import { addMesh } from './mesh/command.ts';
import { addNew } from './new/command.ts';
import { addRoute } from './route/command.ts';
import { addSim } from './sim/command.ts';
import { upTools } from './up/tools.ts';
import { addVerify } from './verify/command.ts';

/**
 * Runs one command in this process and sets its exit code.
 *
 * @param args The arguments after `flotilla`.
 */
export async function main(args: readonly string[]): Promise<void> {
	await runCommand(args, commands, explainHistoryError);
}

/**
 * Builds all commands.
 *
 * @param programArguments The arguments after `--`.
 */
export function commands(programArguments: readonly string[] = []): Command {
	const program = createProgram();

	program.commandsGroup('Develop:');
	addNew(program);
	addDev(program, programArguments);
	addCall(program);
	addRoute(program);
	addContract(program);
	addExplain(program);
	addCompletion(program);

	program.commandsGroup('Test:');
	addSim(program);
	addLoad(program);
	addDrill(program);
	addVerify(program);
	addMaelstrom(program);

	program.commandsGroup('Run and deploy:');
	addRun(program, programArguments, async (server) => {
		const { openConsoleOf } = await import('./console/serve.ts');
		return openConsoleOf(server, false);
	});
	addUp(program, upTools);
	addMigrate(program);
	addImage(program);
	addDeploy(program);
	addCapacity(program);
	addMesh(program);

	program.commandsGroup('Operate a running app:');
	addOperatorCommands(program);
	addMembers(program);

	program.commandsGroup('Observe:');
	addConsoleCommands(program);
	addCollect(program);
	return program;
}

async function explainHistoryError(error: unknown): Promise<string | undefined> {
	const { isHistoryError } = await import('@flotilla/checkers');
	return isHistoryError(error) ? `${error.code}: ${error.message}` : undefined;
}
