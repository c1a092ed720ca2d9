import type { Settings } from '../config/config.ts';
import { configNamed, type Flags } from '../config/flags.ts';
import { readConfig } from '../config/read-config.ts';
import { shownPath } from '../terminal/shown-path.ts';
import { requireOwn } from './ownership.ts';
import type { Project } from './project.ts';

/**
 * Reads the configuration of a project from its file, the environment and flags.
 *
 * @throws {FlotillaError} Like `readConfig`.
 * @throws {UsageError} The file was not named explicitly, and other users can write it.
 */
export async function readSettings(project: Project, flags: Flags): Promise<Settings> {
	const { configFile: file, directory } = project;
	if (file !== undefined && configNamed(flags) === undefined) {
		requireOwn(file, `--config ${shownPath(file)}`);
	}
	return readConfig({ projectDir: directory }, { file, flags });
}
