import { readFileSync } from 'node:fs';
import { styleText } from 'node:util';
import { Command, CommanderError } from 'commander';
import { addAdmin } from './admin/command.ts';
import { addCall } from './call/command.ts';
import { addCapacity } from './capacity/command.ts';
import { addCollect } from './collect/command.ts';
import { addCompletion } from './completion/command.ts';
import { addConnectors } from './connectors/command.ts';
import { addConsoleCommands } from './console/command.ts';
import { addContract } from './contract/command.ts';
import { addDeploy } from './deploy/command.ts';
import { addDev } from './dev/command.ts';
import { addDrill } from './drill/command.ts';
import { addEvents } from './events/command.ts';
import { exitCodes } from './exit-codes.ts';
import { addExplain } from './explain/command.ts';
import { addImage } from './image/command.ts';
import { addJobs } from './jobs/command.ts';
import { addLoad } from './load/command.ts';
import { addMaelstrom } from './maelstrom/command.ts';
import { addMembers } from './members/command.ts';
import { addMesh } from './mesh/command.ts';
import { addMigrate } from './migrate/command.ts';
import { addNew } from './new/command.ts';
import { addRoute } from './route/command.ts';
import { addRun } from './run/command.ts';
import { addSagas } from './sagas/command.ts';
import { addSim } from './sim/command.ts';
import { addStatus } from './status/command.ts';
import { paintError } from './terminal/paint.ts';
import { printableLines } from './terminal/printable.ts';
import { addTransactions } from './transactions/command.ts';
import { addUp } from './up/command.ts';
import { UsageError } from './usage-error.ts';
import { addVerify } from './verify/command.ts';

/**
 * Runs one command in this process and sets its exit code.
 *
 * @param args The arguments after `flotilla`.
 */
export async function main(args: readonly string[]): Promise<void> {
	// A reader such as `head` may close the pipe early.
	process.stdout.on('error', (error: NodeJS.ErrnoException) => {
		if (error.code !== 'EPIPE') throw error;
		process.exit(exitCodes.ok);
	});
	process.on('exit', tellUnfinished);
	try {
		const [own, behind] = splitArguments(args);
		await commands(behind).parseAsync(own, { from: 'user' });
	} catch (error) {
		process.exitCode = await tell(error);
		// An imported module of the user may keep the process alive.
		if (error instanceof UsageError) process.exit();
	}
}

/** Node's exit code when a top-level `await` never settles. */
const UNSETTLED = 13;

/** Explains the exit code of a user's module whose top-level `await` never settled. */
function tellUnfinished(code: number): void {
	if (code !== UNSETTLED) return;
	const text = "error: A module's top-level `await` never settled.";
	console.error(paintError('red', text));
	process.exitCode = exitCodes.unusable;
}

/** Splits off the arguments after `--`, which go to the program that `run` or `dev` starts. */
function splitArguments(args: readonly string[]): readonly [readonly string[], readonly string[]] {
	const at = args[0] === 'run' || args[0] === 'dev' ? args.indexOf('--') : -1;
	return at === -1 ? [args, []] : [args.slice(0, at), args.slice(at + 1)];
}

/**
 * Builds all commands.
 *
 * @param programArguments The arguments after `--`.
 */
export function commands(programArguments: readonly string[] = []): Command {
	const program = new Command('flotilla')
		.description('Services that run in one process, as a fleet, or in a simulator.')
		.usage('COMMAND [options]')
		.version(version(), '-v, --version', 'print the version')
		.helpOption('-h, --help', 'print the usage of a command, with examples')
		.helpCommand(false)
		// Lets commands have options with the same names as those of the program, such as --version.
		.enablePositionalOptions()
		// Commander removes the colours where there is no terminal.
		.configureHelp({
			styleTitle: (text) => styleText('bold', text, { validateStream: false }),
			styleOptionTerm: (text) => styleText('cyan', text, { validateStream: false }),
			styleSubcommandTerm: (text) => styleText('cyan', text, { validateStream: false }),
			styleArgumentTerm: (text) => styleText('cyan', text, { validateStream: false }),
		})
		.configureOutput({ outputError: (text, write) => write(paintError('red', text)) })
		.showHelpAfterError('Add --help to see how to use the command.')
		.exitOverride()
		.addHelpText('after', '\nEvery command has examples: flotilla COMMAND --help');
	addNew(program);
	addDev(program, programArguments);
	addRun(program, programArguments);
	addUp(program);
	addCollect(program);
	addStatus(program);
	addConsoleCommands(program);
	addDrill(program);
	addLoad(program);
	addCapacity(program);
	addImage(program);
	addDeploy(program);
	addMigrate(program);
	addMesh(program);
	addCall(program);
	addRoute(program);
	addEvents(program);
	addConnectors(program);
	addJobs(program);
	addSagas(program);
	addTransactions(program);
	addMembers(program);
	addAdmin(program);
	addContract(program);
	addSim(program);
	addVerify(program);
	addMaelstrom(program);
	addExplain(program);
	addCompletion(program);
	return program;
}

/** Prints an error to standard error. @returns The exit code. */
async function tell(error: unknown): Promise<number> {
	// Commander has printed the error already. A request for help is no error.
	if (error instanceof CommanderError) {
		return error.exitCode === 0 ? exitCodes.ok : exitCodes.unusable;
	}
	console.error(paintError('red', printableLines(await textOf(error))));
	return exitCodes.unusable;
}

/** Returns the stack of a bug, but only the message of an expected error. */
async function textOf(error: unknown): Promise<string> {
	if (error instanceof UsageError) return `error: ${error.message}`;
	const { isFlotillaError } = await import('flotilla');
	if (isFlotillaError(error)) return error.message;
	const { isHistoryError } = await import('@flotilla/checkers');
	if (isHistoryError(error)) return `${error.code}: ${error.message}`;
	return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

function version(): string {
	const manifest = readFileSync(new URL('../package.json', import.meta.url), 'utf8');
	return (JSON.parse(manifest) as { readonly version: string }).version;
}
