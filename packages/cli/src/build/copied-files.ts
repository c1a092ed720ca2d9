import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { MANIFEST } from './runtime/manifest.ts';

export interface CopiedFiles {
	readonly files: Set<string>;
	readonly directories: Set<string>;
	/** The reason for each path that an app might miss. */
	readonly leftOut: Map<string, string>;
}

/** No running app misses these. The tarballs are those that `flotilla new` puts into `vendor`. */
const IRRELEVANT = /^(?:node_modules|\.flotilla|\.git.*|\.dockerignore|\.vscode|flotilla-.*\.tgz)$/;

/** Lists the files below `paths` without secrets and data, and all files of `packages`. Follows symbolic links. */
export function copiedFiles(paths: readonly string[], packages: Iterable<string>): CopiedFiles {
	const copied: CopiedFiles = { files: new Set(), directories: new Set(), leftOut: new Map() };
	const visit = (path: string, reasonOf: (path: string) => string | undefined): void => {
		const stats = statSync(path, { throwIfNoEntry: false });
		const reason = stats === undefined ? 'it does not exist' : reasonOf(path);
		if (reason !== undefined) copied.leftOut.set(path, reason);
		else if (stats?.isFile()) copied.files.add(path);
		else if (stats?.isDirectory()) {
			copied.directories.add(path);
			for (const name of readdirSync(path)) {
				const isBuild = existsSync(join(path, name, MANIFEST));
				if (!IRRELEVANT.test(name) && !isBuild) visit(join(path, name), reasonOf);
			}
		}
	};
	const named = new Set(paths);
	for (const path of named) visit(path, (one) => reasonToLeaveOut(one, named));
	for (const path of packages) visit(path, () => undefined);
	return copied;
}

function reasonToLeaveOut(path: string, named: ReadonlySet<string>): string | undefined {
	const name = basename(path);
	const isKey = /\.pem$/i.test(name) && readFileSync(path, 'utf8').includes('PRIVATE KEY');
	const isToken = /^[^.]*(?:token|secret|password)$/.test(name) && statSync(path).isFile();
	if (isKey || /^\.env|\.(?:env|key)$/.test(name) || isToken) return 'it may be a secret';
	if (/\.snapshot(?:\.partial)?$/.test(name)) return 'it is a backup';
	if (existsSync(join(path, 'flotilla.json'))) return 'it is a data directory';
	// Tools keep credentials and caches there. Further down, pages have `.well-known`.
	const isOfTool = name.startsWith('.') && existsSync(join(dirname(path), 'package.json'));
	return isOfTool && !named.has(path) ? 'it is hidden' : undefined;
}
