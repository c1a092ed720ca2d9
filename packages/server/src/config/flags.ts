import type { Command } from 'commander';
import { options } from './options.ts';
import { leavesOf } from './value-types.ts';

/** Unvalidated command-line flags by their name in camel case: `{ logLevel: 'warn' }`. `config` names the file. */
export type Flags = Readonly<Record<string, string | undefined>>;

/** The flags that make a process run a part of an app. */
export const partFlags: readonly string[] = [
	'member',
	'members',
	'protocol',
	'serve',
	'shard',
	'listen',
	'registry',
	'zone',
	'release',
	'weight',
	'mesh',
	'cpus',
];

/** Returns the key of a flag in `Flags`: `logLevel` for `--log-level <LEVEL>`. */
export function flagName(flag: string): string {
	const [name = ''] = flag.replace(/^--/, '').toLowerCase().split(' ');
	return name.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}

/**
 * Adds the flags of the configuration, and `--config`, to a command of Commander. `serve` validates their values.
 *
 * @param isWanted Selects flags by their name in `Flags`.
 */
export function addFlags(command: Command, isWanted = (_name: string) => true): Command {
	for (const { flag, description, type, default: value } of leavesOf(options).values()) {
		if (!flag?.startsWith('--') || !isWanted(flagName(flag))) continue;
		const hint = value === undefined ? '' : ` (default: ${value})`;
		const option = command.createOption(flag, `${summaryOf(description)}${hint}`);
		// `choices()` would reject a value before the other problems of the configuration are known.
		if (type.choices !== undefined) option.argChoices = [...type.choices];
		command.addOption(option);
	}
	return command.option('--config <FILE>', 'the configuration file, instead of flotilla.config.ts');
}

/** Selects the flags of `addFlags` among the parsed options of a command. */
export function flagsOf(parsed: object): Flags {
	const flags = [...leavesOf(options).values()].flatMap(({ flag }) => flag ?? []);
	const names = ['config', ...flags.map(flagName)];
	return Object.fromEntries(Object.entries(parsed).filter(([name]) => names.includes(name)));
}

/** Returns the configuration file that a flag or the environment names. */
export function configNamed(flags: Flags, environment: Flags = process.env): string | undefined {
	return flags.config ?? environment.FLOTILLA_CONFIG;
}

/** Returns the first sentence of a description as plain text, in the style of `--help`. */
function summaryOf(description: string): string {
	const [sentence = ''] = description.replaceAll(/\]\(.*?\)|[[`]/g, '').split(/\.(?: |$)/);
	return sentence.replace(/^./, (letter) => letter.toLowerCase());
}
