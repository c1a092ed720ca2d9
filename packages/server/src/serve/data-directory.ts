import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { App } from 'flotilla';
import type { Settings } from '../config/config.ts';

/** The data directory of an app, the same for every command. */
export function appDirOf(app: App, { appDir, dataDir, projectDir }: Settings): string {
	if (appDir !== undefined) return appDir;
	const given = dataDir ?? join(projectDir, '.flotilla');
	const isRoot = basename(given) === '.flotilla' && !existsSync(join(given, 'flotilla.json'));
	return dataDir === undefined || isRoot ? join(given, app.name) : given;
}

/** The directories of one process. Without `dataDir`, members and parts of an app each get one beside the app's. */
export function directoriesOf(
	app: App,
	settings: Settings,
): { readonly dataDir: string; readonly appDir?: string } {
	const { dataDir, serve, member, mesh, shard = 1 } = settings;
	const appDir = appDirOf(app, settings);
	if (dataDir !== undefined && settings.appDir !== undefined) return { dataDir, appDir };
	const part = member ?? (serve && (serve[0] ?? 'gateway'));
	const name = shard === 1 ? part : `${part ?? 'app'}-shard${shard}`;
	if (dataDir !== undefined || name === undefined) return { dataDir: appDir };
	// The directory of an earlier start has the identity of the process, and its join token is used up.
	if (member === undefined && mesh?.url !== undefined) return { dataDir: appDir };
	return { dataDir: `${appDir}-${name}`, appDir };
}
