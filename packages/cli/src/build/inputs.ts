import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Config } from '@flotilla/server';
import {
	appSourceOf,
	configNamed,
	type Flags,
	type Project,
	packageDirectoryOf,
	projectOf,
	shownPath,
	UsageError,
	warn,
} from '@flotilla/server/cli';
import { readSettings } from '@flotilla/server/settings';
import { isFlotillaError } from 'flotilla';
import { isInside } from './layout.ts';

export interface Inputs {
	/** The directory that the build mirrors. */
	readonly root: string;
	/** The modules of the app and its configuration. */
	readonly entries: readonly string[];
	/** The directories of pages that the configuration names by a path. */
	readonly pages: readonly string[];
}

/** @throws {UsageError} There is no app, or a path would lead nowhere in a build. */
export async function inputsOf(path: string | undefined, flags: Flags): Promise<Inputs> {
	const project = projectOf(path, flags);
	const named = configNamed(flags);
	// As for `flotilla deploy`: the directory of a named configuration may be `src`.
	const root = (named && packageDirectoryOf(project.directory)) ?? project.directory;
	const { app, pages = [] } = await settingsOf(project, flags);
	const inside = (file: unknown): readonly string[] => {
		if (typeof file !== 'string') return [];
		if (existsSync(file) && isInside(root, file)) return [resolve(file)];
		throw new UsageError(
			`${shownPath(file)} is not in ${root}, so nothing was built. Move it there, or name pages by a URL, such as new URL('../pages', import.meta.url).`,
		);
	};
	const entries = [appSourceOf(project, app), named ?? project.configFile].flatMap(inside);
	return {
		root: realpathSync(root),
		entries: entries.map((file) => realpathSync(file)),
		pages: pages.flatMap(({ directory }) => inside(directory)).map((one) => realpathSync(one)),
	};
}

/** A configuration may fail without its secrets, which the build of an image lacks. */
async function settingsOf(project: Project, flags: Flags): Promise<Pick<Config, 'app' | 'pages'>> {
	try {
		return await readSettings(project, flags);
	} catch (error) {
		const app = project.module ?? project.usualModule;
		if (app === undefined || !isFlotillaError(error, 'FLOTILLA_CONFIGURATION')) throw error;
		warn(
			`The configuration fails here, so the build takes ${shownPath(app)} for the app. ${error.message}`,
		);
		return {};
	}
}
