import { readFileSync } from 'node:fs';
import type { App } from 'flotilla';
import type { Settings } from '../config/config.ts';
import { configNamed, type Flags } from '../config/flags.ts';
import { shownPath } from '../terminal/shown-path.ts';
import { UsageError } from '../usage-error.ts';
import { loadApp } from './app-module.ts';
import { groupsOf, type ProcessGroup, type Reject } from './process-groups.ts';
import { appSourceOf, type Project, projectOf } from './project.ts';
import { readSettings } from './project-settings.ts';

/** An app that is imported and does not run. */
export interface OpenProject {
	readonly project: Project;
	readonly settings: Settings;
	readonly app: App;
	/** The checked setting `processes`, if there is one. */
	readonly groups: readonly ProcessGroup[] | undefined;
	readonly reject: Reject;
}

/**
 * @param onScript Called if the module starts the app itself.
 * @throws {UsageError} There is no such app, or its `processes` are wrong.
 */
export async function openProject(
	path: string | undefined,
	flags: Flags,
	onScript: () => never = rejectScript,
): Promise<OpenProject> {
	const project = projectOf(path, flags);
	const settings = await readSettings(project, flags);
	const source = appSourceOf(project, settings.app);
	const app = (await loadApp(source, { arguments: [], onScript })) ?? onScript();
	const file = configNamed(flags) ?? project.configFile;
	const reject: Reject = (below, problem) => {
		if (file === undefined || settings.processes === undefined) throw new UsageError(problem);
		const keys = ['processes', ...below];
		const line = lineOf(keys, readFileSync(file, 'utf8'));
		throw new UsageError(`${shownPath(file)}:${line}: ${keys.join('.')}: ${problem}`);
	};
	const groups = settings.processes && groupsOf(app, settings.processes, reject);
	return { project, settings, app, groups, reject };
}

function rejectScript(): never {
	throw new UsageError(
		'The module starts the app itself. This command needs one that exports the app by default.',
	);
}

/** Returns the line of the innermost key that the source spells out. */
function lineOf(keys: readonly string[], source: string): number {
	const code = source.replaceAll(/^[ \t]*(?:\/\/|\/?\*).*$/gm, '');
	const written = [...code.matchAll(/([^\s'"{,]+)['"]?\s*:/g)];
	let at = 0;
	for (const key of keys) {
		const found = written.find(({ 1: name, index }) => name === key && index > at);
		if (found === undefined) break;
		at = found.index;
	}
	return code.slice(0, at).split('\n').length;
}
