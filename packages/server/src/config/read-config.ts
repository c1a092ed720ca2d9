import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { resolveGatewayLimits } from '@flotilla/gateway/limits';
import { rejectProblems, resolveLimits } from 'flotilla/internal';
import type { Config, Settings } from './config.ts';
import { importConfigFile } from './config-file.ts';
import { configNamed, type Flags } from './flags.ts';
import { gatewayLimitsOf, runLimitsOf } from './limits.ts';
import { Merger } from './merge.ts';
import { problemsOfShards } from './shards.ts';

/** The sources that override a `Config`. Each overrides those before it. */
export interface ConfigSources {
	/** A module whose default export is a `Config`. `FLOTILLA_CONFIG` or the flag `config` replaces it. Default: none. */
	readonly file?: string | URL | undefined;
	/** Default: `process.env`. Pass `{}` to ignore the `FLOTILLA_` variables. */
	readonly environment?: Readonly<Record<string, string | undefined>>;
	/** The flags of a command line, from `flagsOf`. */
	readonly flags?: Flags;
}

/**
 * Merges and validates a configuration as `serve` does, and starts nothing. All paths in the result are absolute.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: names each unknown key and invalid value with its source, also in
 *   `details.problems`. It quotes no strings, which may be secret.
 */
export function readConfig(config: Config = {}, sources: ConfigSources = {}): Promise<Settings> {
	return readConfigVersion(config, sources, undefined);
}

/** Like `readConfig`. A new `version` runs the file again. */
export async function readConfigVersion(
	config: Config,
	sources: ConfigSources,
	version: string | undefined,
): Promise<Settings> {
	const { environment = process.env, flags = {} } = sources;
	const directory = process.cwd();
	const file = configFileOf(sources);
	const merger = new Merger();
	merger.addObject(config, { source: 'in serve()', directory });
	if (file !== undefined) {
		const origin = { source: `in ${file}`, directory: dirname(file) };
		merger.addObject(await importConfigFile(file, version), origin);
	}
	merger.addEnvironment(environment, directory);
	merger.addFlags(flags, directory);
	const projectDir = file === undefined ? directory : dirname(file);
	// `Settings` is generated from the schema by which the merger validates.
	const settings = { projectDir, ...merger.merge() } as Settings;
	rejectProblems([...merger.problems, ...conflictsOf(settings), ...problemsOfShards(settings)]);
	resolveLimits(runLimitsOf(settings));
	resolveGatewayLimits(gatewayLimitsOf(settings));
	return settings;
}

/** Returns the absolute path of the configuration file, if there is one. */
export function configFileOf({ file, environment, flags = {} }: ConfigSources): string | undefined {
	const named = configNamed(flags, environment) ?? file;
	if (named === undefined) return undefined;
	return typeof named === 'string' ? resolve(named) : fileURLToPath(named);
}

function conflictsOf({ databases, member, members, protocol }: Settings): readonly string[] {
	if (databases === undefined || (member ?? members ?? protocol) === undefined) return [];
	return ["Members store the data themselves. Set either 'members' or 'databases'."];
}
