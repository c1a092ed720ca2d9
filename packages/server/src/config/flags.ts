import { type Command, Option } from 'commander';
import { optionName, settings } from './schema.ts';

/** Settings by name, as typed; and `config`, the configuration file. */
export type TypedSettings = Readonly<Record<string, string | undefined>>;

/** The settings that make a process run a part of an app. */
export const partSettings = [
	'member',
	'members',
	'protocol',
	'serve',
	'registry',
	'listen',
	'zone',
	'release',
	'weight',
	'mesh',
	'cpus',
] as const;

/** Adds an option for each setting that can be given on a command line, without some. */
export function addSettings(command: Command, without: readonly string[] = []): Command {
	for (const [name, setting] of Object.entries(settings)) {
		const { placeholder, description, json, default: usual } = setting;
		if (placeholder === undefined || without.includes(name)) continue;
		const hint = usual === undefined ? '' : ` (default: ${usual})`;
		const option = new Option(`--${optionName(name)} <${placeholder}>`, `${description}${hint}`);
		// The settings are validated together with those of the file, so Commander must not check
		// `choices`.
		if (Array.isArray(json?.enum)) option.argChoices = json.enum;
		command.addOption(option);
	}
	return command.option('--config <FILE>', 'the configuration, instead of flotilla.config.ts');
}

/** Returns the configuration file that the command line or the environment names. */
export function configNamed(typed: TypedSettings): string | undefined {
	return typed.config ?? process.env.FLOTILLA_CONFIG;
}

/** Selects the settings among the options of a command. */
export function typedSettings(options: Readonly<Record<string, unknown>>): TypedSettings {
	const names = ['config', ...Object.keys(settings)];
	return Object.fromEntries(
		names.flatMap((name) => (typeof options[name] === 'string' ? [[name, options[name]]] : [])),
	);
}
