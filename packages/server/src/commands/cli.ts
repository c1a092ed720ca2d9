import { readFileSync } from 'node:fs';
import { parseArgs, styleText } from 'node:util';
import { Command, CommanderError } from 'commander';
import { loadEnvFiles } from '../config/env-file.ts';
import { exitCodes } from '../exit-codes.ts';
import { paintError } from '../terminal/paint.ts';
import { printableLines } from '../terminal/printable.ts';
import { UsageError } from '../usage-error.ts';

/** Returns the message for an expected error; `undefined` for others. */
type Explain = (error: unknown) => Promise<string | undefined>;

/** Creates the command `flotilla`, without subcommands. */
export function createCli(): Command {
	return (
		new Command('flotilla')
			.description('Build services once. Run them in one process, as a fleet, or in a simulator.')
			.usage('COMMAND [options]')
			.version(version(), '-v, --version', 'print the version')
			.helpOption('-h, --help', 'show help and examples')
			.helpCommand(false)
			// Lets commands have options with the same names as those of the root command, such as --version.
			.enablePositionalOptions()
			// Commander removes the colours where there is no terminal.
			.configureHelp({
				// The help of each command shows its arguments. In the list they would leave no room for the descriptions.
				subcommandTerm: (command) => command.name(),
				styleTitle: (text) => styleText('bold', text, { validateStream: false }),
				styleOptionTerm: (text) => styleText('cyan', text, { validateStream: false }),
				styleSubcommandTerm: (text) => styleText('cyan', text, { validateStream: false }),
				styleArgumentTerm: (text) => styleText('cyan', text, { validateStream: false }),
			})
			.configureOutput({ outputError: (text, write) => write(paintError('red', text)) })
			.showHelpAfterError('Add --help to see how to use the command.')
			.exitOverride()
			.addHelpText('after', '\nEvery command has examples: flotilla COMMAND --help')
	);
}

/**
 * Runs one command in this process and sets its exit code.
 *
 * @param commands Builds the root command. It gets the arguments after `--`.
 */
export async function runCommand(
	args: readonly string[],
	commands: (appArguments: readonly string[]) => Command,
	explain?: Explain,
): Promise<void> {
	// A reader such as `head` may close the pipe early.
	process.stdout.on('error', (error: NodeJS.ErrnoException) => {
		if (error.code !== 'EPIPE') throw error;
		process.exit(exitCodes.brokenPipe);
	});
	process.on('exit', reportUnfinished);
	try {
		const [own, behind] = splitArguments(await applyEnvFiles(args));
		await commands(behind).parseAsync(own, { from: 'user' });
	} catch (error) {
		process.exitCode = await report(error, explain);
		// An imported module of the user may keep the process alive.
		if (error instanceof UsageError) process.exit();
	}
}

/** Lists `--env-file` among the options of each command. `runCommand` applies it, before any of them reads a variable. */
export function withEnvFiles(command: Command): Command {
	for (const one of command.commands) withEnvFiles(one);
	const hasOwn = command.options.some(({ long }) => long === '--env-file');
	if (hasOwn || command.commands.length > 0) return command;
	return command.option('--env-file <FILE>', 'read environment variables from a file; repeatable');
}

/** Loads the files of `--env-file`, and returns the other arguments. `dev` reads its files again at each start. */
async function applyEnvFiles(args: readonly string[]): Promise<readonly string[]> {
	if (args[0] === 'dev') return args;
	const options = { 'env-file': { type: 'string' } } as const;
	const { tokens } = parseArgs({ args: [...args], options, strict: false, tokens: true });
	const named = tokens.flatMap((token) =>
		token.kind === 'option' && token.name === 'env-file' && token.value !== undefined ? token : [],
	);
	await loadEnvFiles(named.map(({ value }) => value));
	const used = named.flatMap(({ index, inlineValue }) =>
		inlineValue ? index : [index, index + 1],
	);
	return args.filter((_, index) => !used.includes(index));
}

/** Node's exit code when a top-level `await` never settles. */
const UNSETTLED = 13;

/** Explains the exit code of a user's module whose top-level `await` never settled. */
function reportUnfinished(code: number): void {
	if (code !== UNSETTLED) return;
	const text = "error: A module's top-level `await` never settled.";
	console.error(paintError('red', text));
	process.exitCode = exitCodes.unusable;
}

/** Splits off the arguments after `--`, which go to the app that `run` or `dev` starts. */
function splitArguments(args: readonly string[]): readonly [readonly string[], readonly string[]] {
	const at = args[0] === 'run' || args[0] === 'dev' ? args.indexOf('--') : -1;
	return at === -1 ? [args, []] : [args.slice(0, at), args.slice(at + 1)];
}

/** Prints an error to standard error. @returns The exit code. */
async function report(error: unknown, explain?: Explain): Promise<number> {
	// Commander has printed the error already. A request for help is no error.
	if (error instanceof CommanderError) {
		return error.exitCode === 0 ? exitCodes.ok : exitCodes.unusable;
	}
	console.error(paintError('red', printableLines(await textOf(error, explain))));
	return exitCodes.unusable;
}

/** Returns the stack of a bug, but only the message of an expected error. */
async function textOf(error: unknown, explain?: Explain): Promise<string> {
	if (error instanceof UsageError) return `error: ${error.message}`;
	const { isFlotillaError } = await import('flotilla');
	if (isFlotillaError(error)) return error.message;
	const explained = await explain?.(error);
	if (explained !== undefined) return explained;
	return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

function version(): string {
	const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
	return (JSON.parse(manifest) as { readonly version: string }).version;
}
