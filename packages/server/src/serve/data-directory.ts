import { existsSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import type { App } from 'flotilla';
import type { Settings } from '../config/schema.ts';
import type { Project } from '../project/project.ts';
import { partOf } from './part.ts';

/** The data directory of an app, the same for every command. */
export function appDirOf(app: App, { data }: Settings, { directory }: Project): string {
	const given = resolve(data ?? join(directory, '.flotilla'));
	const isRoot = basename(given) === '.flotilla' && !existsSync(join(given, 'flotilla.json'));
	return data === undefined || isRoot ? join(given, app.name) : given;
}

/** The directories of one process. Without the setting `data`, members and parts of an app share the app's. */
export function directoriesOf(
	app: App,
	settings: Settings,
	project: Project,
): { readonly dataDir: string; readonly appDir?: string } {
	const appDir = appDirOf(app, settings, project);
	const { serve } = partOf(settings).options;
	const name = settings.member || (serve && (serve[0] ?? 'gateway'));
	if (settings.data !== undefined || !name) return { dataDir: appDir };
	// The directory of an earlier start has the identity of the process, and its join token is used up.
	if (!settings.member && settings.mesh !== undefined) return { dataDir: appDir };
	return { dataDir: `${appDir}-${name}`, appDir };
}
