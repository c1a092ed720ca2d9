import { existsSync } from 'node:fs';
import { dirname, join, posix, relative, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isSource } from '@flotilla/loader';

/** The command `flotilla`, in an installed project and in its build alike. */
export const LAUNCHER = 'node_modules/flotilla/bin/flotilla.js';

/** Returns the path of a file in the build of the project at `root`. `../../a` becomes `.outside/2/a`. */
export function placeOf(root: string, path: string): string {
	const parts = relative(root, path).split(sep);
	const levels = parts.lastIndexOf('..') + 1;
	return (levels === 0 ? parts : ['.outside', levels, ...parts.slice(levels)]).join('/');
}

/** Returns the relative path from one file of a build to another. */
export function pathBetween(from: string, to: string): string {
	const path = posix.relative(posix.dirname(`/${from}`), `/${to}`);
	return path.startsWith('../') ? path : `./${path}`;
}

export function isInside(directory: string, path: string): boolean {
	return relative(directory, path).split(sep)[0] !== '..';
}

const INSTALLED = /^.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/;

/** Returns the directory of the installed package or the workspace that has a file. */
export function packageOf(file: string): string {
	const installed = INSTALLED.exec(file)?.[0];
	if (installed !== undefined) return installed;
	for (let at = dirname(file); at !== dirname(at); at = dirname(at)) {
		if (existsSync(join(at, 'package.json'))) return at;
	}
	return dirname(file);
}

export function isPlatformPackage(name: string): boolean {
	return /^(?:flotilla$|@flotilla[\\/])/.test(name);
}

export function ownerOf(file: string): 'user' | 'platform' | 'third party' {
	if (isSource(pathToFileURL(file).href)) return 'user';
	const name = INSTALLED.exec(file)?.[1];
	return name === undefined || isPlatformPackage(name) ? 'platform' : 'third party';
}
