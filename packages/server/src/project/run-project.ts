import type { App } from 'flotilla';
import type { Process } from 'flotilla/internal';
import { main } from 'flotilla/run';
import type { Config, Settings } from '../config/config.ts';
import { warnOfUnreadEnv } from '../config/env-file.ts';
import type { Flags } from '../config/flags.ts';
import type { Server } from '../serve/instance.ts';
import { serve } from '../serve/serve.ts';
import { UsageError } from '../usage-error.ts';
import { loadApp } from './app-module.ts';
import { appSourceOf, type Project } from './project.ts';
import { readSettings } from './project-settings.ts';

/** The app of a project, imported and ready to start. */
export interface LoadedProject {
	readonly app: App;
	readonly settings: Settings;
	/** Calls `serve`. The file, the environment and the flags override `defaults`. */
	readonly serve: (defaults: Config, features?: App['features']) => Promise<Server>;
}

export interface ProjectRun {
	readonly project: Project;
	readonly flags: Flags;
	/** The arguments after `--`, for a module with its own `main()`. */
	readonly arguments: readonly string[];
	/** Whether this is a process of `flotilla up`, which has looked at the project itself. */
	readonly isPart?: boolean;
	/** Called if the module has its own `main()`, before that starts. */
	readonly onScript?: () => void;
	/** Starts the app that the module exports. */
	readonly start: (loaded: LoadedProject, process: Process) => Promise<AsyncDisposable>;
}

/**
 * Runs a project in this process until a signal stops it. Then exits: with 0 after a stop, with 1 if the app cannot
 * start.
 *
 * @throws {UsageError} No app was found, or it does not take these arguments.
 */
export async function runProject(run: ProjectRun): Promise<void> {
	let loaded: LoadedProject | undefined;
	try {
		loaded = await load(run);
	} catch (error) {
		// A variable that is missing may be the reason.
		if (!run.isPart) await warnOfUnreadEnv(run.project.directory);
		if (error instanceof UsageError) throw error;
		// `main` reports the error and exits, as for every failure to start.
		return main(() => Promise.reject(error));
	}
	if (!run.isPart) await warnOfUnreadEnv(run.project.directory);
	if (loaded === undefined) return;
	if (run.arguments.length > 0) {
		throw new UsageError(
			`The app '${loaded.app.name}' takes no arguments after --. Put its settings before --.`,
		);
	}
	await main((process) => run.start(loaded, process));
}

/** Returns `undefined` if the module has its own `main()`, which is then running. */
async function load(run: ProjectRun): Promise<LoadedProject | undefined> {
	const { project, flags } = run;
	// A module that the command names may read its own configuration.
	const early = project.module === undefined ? await readSettings(project, flags) : undefined;
	const source = appSourceOf(project, early?.app);
	const app = await loadApp(source, {
		arguments: run.arguments,
		onScript: () => {
			rejectFlagsOfScript(flags);
			run.onScript?.();
		},
	});
	if (app === undefined) return undefined;
	const sources = {
		file: project.configFile,
		flags: typeof source === 'string' ? { ...flags, app: source } : flags,
	};
	return {
		app,
		settings: early ?? (await readSettings(project, flags)),
		serve: (defaults, features = []) =>
			serve({ projectDir: project.directory, ...defaults }, { ...sources, features }),
	};
}

function rejectFlagsOfScript(flags: Flags): void {
	const [name] = Object.keys(flags);
	if (name === undefined) return;
	process.stderr.write(
		`error: The module starts the app itself, and does not know --${name}. ` +
			'Put its arguments behind --, such as: -- --port 0.\n',
	);
	process.exit(2);
}
