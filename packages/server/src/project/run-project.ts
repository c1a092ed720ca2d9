import type { App } from 'flotilla';
import { main, type Process } from 'flotilla/run';
import type { TypedSettings } from '../config/flags.ts';
import { readSettings } from '../config/read-config.ts';
import type { Settings } from '../config/schema.ts';
import type { RunningApp } from '../serve/serve.ts';
import { UsageError } from '../usage-error.ts';
import { loadApp } from './app-module.ts';
import { moduleOf, type Project } from './project.ts';

export interface ProjectRun {
	readonly project: Project;
	readonly typed: TypedSettings;
	/** The arguments after `--`, for a program. */
	readonly arguments: readonly string[];
	/** Called if the module is a program, before the program starts. */
	readonly onProgram?: () => void;
	/** Starts the app that the module exports. */
	readonly start: (app: App, settings: Settings, process: Process) => Promise<RunningApp>;
}

/**
 * Runs a project in this process until a signal stops it. Then ends the process: with 0 after a
 * stop, with 1 if the app cannot start.
 *
 * @throws {UsageError} No app was found, or it does not take these arguments.
 */
export async function runProject(given: ProjectRun): Promise<void> {
	const { project, typed } = given;
	let app: App | undefined;
	let settings: Settings | undefined;
	try {
		// A module that the command names may be a program, which reads its own settings.
		if (project.module === undefined) settings = await readSettings(project, typed);
		app = await loadApp(moduleOf(project, settings?.app), {
			arguments: given.arguments,
			onProgram: () => {
				refuseSettingsOfProgram(typed);
				given.onProgram?.();
			},
		});
		if (app === undefined) return;
		settings ??= await readSettings(project, typed);
	} catch (error) {
		if (error instanceof UsageError) throw error;
		// `main` reports the error and exits, as for every failure to start.
		return main(() => Promise.reject(error));
	}
	if (given.arguments.length > 0) {
		throw new UsageError(
			`The app '${app.name}' takes no arguments after --. Put its settings before --.`,
		);
	}
	const started = { app, settings };
	await main((process) => given.start(started.app, started.settings, process));
}

/** Refuses settings for a program, before the program starts. */
function refuseSettingsOfProgram(typed: TypedSettings): void {
	const [name] = Object.keys(typed);
	if (name === undefined) return;
	process.stderr.write(
		`error: The module starts a program of its own, which does not know --${name}. ` +
			'Put its arguments behind --, such as: -- --port 0.\n',
	);
	process.exit(2);
}
