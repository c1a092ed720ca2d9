import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix, relative, sep } from 'node:path';
import { type Extension, PGlite } from '@electric-sql/pglite';
import { createCluster } from '../empty-cluster.ts';
import type { Runtime } from '../emscripten.ts';

/** A file within the data directory, or a directory if it has no bytes. */
interface Entry {
	readonly path: string;
	readonly bytes: Uint8Array | undefined;
}

let cluster: Promise<readonly Entry[]> | undefined;

/** Gives the PGlite that gets it an empty cluster in memory, so that it needs no `initdb`. */
export const clusterInMemory: Extension = {
	name: 'cluster',
	async setup(_, options) {
		cluster ??= readCluster();
		const entries = await cluster;
		const fill = ({ FS }: Runtime): void => {
			FS.mkdirTree(PGlite.paths.PGDATA, 0o700);
			for (const { path, bytes } of entries) {
				const target = posix.join(PGlite.paths.PGDATA, path);
				if (bytes === undefined) FS.mkdirTree(target, 0o700);
				else FS.writeFile(target, bytes);
			}
		};
		return { emscriptenOpts: { ...options, preRun: [...options.preRun, fill] } };
	},
};

async function readCluster(): Promise<readonly Entry[]> {
	const directory = mkdtempSync(join(tmpdir(), 'flotilla-cluster-'));
	try {
		const root = join(directory, 'data');
		await createCluster(root);
		const entries = readdirSync(root, { recursive: true, withFileTypes: true }).map((entry) => {
			const file = join(entry.parentPath, entry.name);
			const path = relative(root, file).replaceAll(sep, '/');
			return { path, bytes: entry.isDirectory() ? undefined : bytesOf(file) };
		});
		// The order of a directory differs between file systems. Each still precedes its content.
		return entries.sort((left, right) => (left.path < right.path ? -1 : 1));
	} finally {
		rmSync(directory, { recursive: true, force: true });
	}
}

/** Not a `Buffer`, whose `slice` would not copy: the servers would share their files. */
function bytesOf(file: string): Uint8Array {
	return new Uint8Array(readFileSync(file));
}
