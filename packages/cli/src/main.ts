import {
	addBackupCommands,
	addMesh,
	addMigrate,
	addOperatorCommands,
	addRun,
	addShards,
	addUp,
	createCli,
	runCommand,
	withEnvFiles,
} from '@flotilla/server/cli';
import type { Command } from 'commander';
import { addBuild } from './build/command.ts';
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
 * @param appArguments The arguments after `--`.
 */
export function commands(appArguments: readonly string[] = []): Command {
	const cli = createCli();

	cli.commandsGroup('Develop:');
	addNew(cli);
	addDev(cli, appArguments);
	addCall(cli);
	addRoute(cli);
	addContract(cli);
	addExplain(cli);
	addCompletion(cli);

	cli.commandsGroup('Test:');
	addSim(cli);
	addLoad(cli);
	addDrill(cli);
	addVerify(cli);
	addMaelstrom(cli);

	cli.commandsGroup('Run and deploy:');
	addRun(cli, appArguments, async (server) => {
		const { openConsoleOf } = await import('./console/serve.ts');
		return openConsoleOf(server, false);
	});
	addUp(cli, upTools);
	addMigrate(cli);
	addShards(cli);
	addBackupCommands(cli);
	addBuild(cli);
	addImage(cli);
	addDeploy(cli);
	addCapacity(cli);
	addMesh(cli);

	cli.commandsGroup('Operate a running app:');
	addOperatorCommands(cli);
	addMembers(cli);

	cli.commandsGroup('Observe:');
	addConsoleCommands(cli);
	addCollect(cli);
	return withEnvFiles(cli);
}

async function explainHistoryError(error: unknown): Promise<string | undefined> {
	const { isHistoryError } = await import('@flotilla/checkers');
	return isHistoryError(error) ? `${error.code}: ${error.message}` : undefined;
}
