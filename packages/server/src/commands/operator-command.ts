import { type Command, Option } from 'commander';
import { SHARDS_MAX } from '../config/options.ts';
import { wholeNumber } from '../terminal/arguments.ts';

type Action = (...given: never[]) => Promise<void>;

export function addressOption(): Option {
	return new Option(
		'--address <ADDRESS>',
		'the operations port of a gateway of the app, as HOST:PORT or URL (default: FLOTILLA_ADMIN_ADDRESS); needs FLOTILLA_ADMIN_TOKEN',
	).conflicts('data');
}

/** Adds the options that select a running app, and `--json`. */
export function addTarget(command: Command): Command {
	return command
		.addOption(addressOption())
		.option(
			'--data <DIR>',
			'the data directory of a local app (default: the apps running in this directory)',
		)
		.option('--json', 'print one JSON object per line');
}

export function shardOption(): Option {
	return new Option('--shard <NUMBER>', 'only this shard').argParser(wholeNumber(1, SHARDS_MAX));
}

/** Adds the options of a command that prints a list. */
export function addPaging(command: Command): Command {
	return command
		.option('--service <NAME>', 'only this service')
		.addOption(shardOption())
		.option('--limit <N>', 'the number of items per page (default: 1000)', wholeNumber(1, 1_000))
		.option('--cursor <CURSOR>', 'continue after the page that printed this cursor')
		.option('--all', 'print all pages');
}

/** Adds the options of a command that changes many items. */
export function addBulk(command: Command): Command {
	return command
		.option('--dry-run', 'only print how many match')
		.option('--yes', 'do not ask for a confirmation')
		.option(
			'--per-second <N>',
			'the most changes in a second (default: 100)',
			wholeNumber(1, 100_000),
		);
}

/**
 * Adds a command whose subcommands call the operator API, such as `flotilla jobs`.
 *
 * @param load Imports the functions behind them, by name. Each takes the arguments, then the options. `list` is the default.
 * @returns A function that adds one of them. The examples contain only what follows its name.
 */
export function operatorCommand<Functions extends Readonly<Record<string, Action>>>(
	cli: Command,
	name: string,
	description: string,
	load: () => Promise<Functions>,
): (name: string & keyof Functions, description: string, ...examples: string[]) => Command {
	const parent = cli.command(name).description(description).helpCommand(false);
	return (own, about, ...examples) => {
		const lines = (examples.length === 0 ? [''] : examples).map((example) =>
			`  flotilla ${name} ${own} ${example}`.trimEnd(),
		);
		const isDefault = own === 'list';
		return addTarget(parent.command(own, { isDefault }))
			.description(isDefault ? `${about} (default)` : about)
			.addHelpText('after', `\nExamples:\n${lines.join('\n')}`)
			.action(async (...given) => (await load())[own]?.(...(given as never[])));
	};
}
