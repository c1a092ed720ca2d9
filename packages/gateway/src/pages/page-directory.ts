import { readdir, readFile, stat } from 'node:fs/promises';
import { join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { fixedLimits } from '../limits.ts';
import { throwInvalidOptions } from '../rejections.ts';
import { PageFile } from './page-file.ts';

/** Files for browsers, and their path. */
export interface Pages {
	/** The path below which they are served: `/` or `/docs`. */
	readonly at: string;
	/**
	 * The directory with the files, as a path or a `file:` URL. It is read once, when the gateway starts: at most
	 * 2,000 files and 64 MiB. Symbolic links and names that begin with a dot are ignored.
	 */
	readonly directory: string | URL;
	/**
	 * The file for unknown paths below `at` in a browser, such as `index.html` of a page with client-side
	 * routing. Without it, they get a 404.
	 */
	readonly fallback?: string;
}

/** Pages in memory. */
export interface LoadedPages {
	/** The path with a slash at both ends: `/docs/`. */
	readonly at: string;
	readonly files: readonly PageFile[];
	readonly fallback: PageFile | undefined;
}

/**
 * Reads pages into memory.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: `at` is not a path, the directory or the fallback is missing,
 *   a name cannot be part of a path, or a limit is exceeded.
 */
export async function loadPages({ at, directory, fallback }: Pages): Promise<LoadedPages> {
	if (!/^\/(?:[\w~-][\w.~-]*(?:\/|$))*$/.test(at)) {
		throwInvalidOptions(`'${at}' is not a path for pages, such as /docs`);
	}
	const root = resolve(directory instanceof URL ? fileURLToPath(directory) : directory);
	const prefix = at.endsWith('/') ? at : `${at}/`;
	const files: PageFile[] = [];
	let sizeBytes = 0;
	for (const path of await list(root, at)) {
		if (files.length === fixedLimits.pageFiles) {
			throwInvalidOptions(`the directory ${root} has more than ${fixedLimits.pageFiles} files`);
		}
		sizeBytes += (await stat(join(root, path))).size;
		if (sizeBytes > fixedLimits.pageBytes) {
			throwInvalidOptions(
				`the files in ${root} have more than ${fixedLimits.pageBytes} bytes in total`,
			);
		}
		const body = await readFile(join(root, path));
		files.push(new PageFile(path, path === fallback ? withAbsoluteReferences(body, prefix) : body));
	}
	const found = files.find(({ path }) => path === fallback);
	if (fallback !== undefined && !found?.isHtml) {
		throwInvalidOptions(`the fallback ${fallback} is not an HTML file in ${root}`);
	}
	return { at: prefix, files, fallback: found };
}

/** The paths of the files, sorted so that each start serves the same. */
async function list(root: string, at: string): Promise<string[]> {
	const entries = await readdir(root, { recursive: true, withFileTypes: true }).catch((cause) => {
		const { code } = cause as { code?: string };
		const reason =
			code === 'ENOENT'
				? `the directory ${root} does not exist; run the build that creates it (in the platform's own repository: npm run pages)`
				: `the directory ${root} cannot be read (${code})`;
		return throwInvalidOptions(`the pages at ${at} are missing: ${reason}`, cause);
	});
	const paths = entries
		.filter((entry) => entry.isFile())
		.map((entry) => relative(root, join(entry.parentPath, entry.name)).split(sep).join('/'))
		.filter((path) => !/(?:^|\/)\./.test(path))
		.sort();
	if (paths.length === 0)
		throwInvalidOptions(`the pages at ${at} are missing: the directory ${root} is empty`);
	const odd = paths.find((path) => !/^[\w.~/-]+$/.test(path));
	if (odd !== undefined) {
		throwInvalidOptions(
			`the file name '${odd}' in ${root} may only have letters, digits, . _ ~ and -`,
		);
	}
	return paths;
}

/** Makes relative addresses absolute, because a fallback is served at paths of any depth. */
function withAbsoluteReferences(html: Buffer, prefix: string): Buffer {
	return Buffer.from(html.toString().replaceAll(/(\s(?:src|href)=["']?)\.\//g, `$1${prefix}`));
}
