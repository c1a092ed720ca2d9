import { existsSync, globSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** A workspace that is published. */
export interface Package {
	/** `@flotilla/cli` */
	readonly name: string;
	/** Absolute. */
	readonly directory: string;
	/** The packages of this repository that have to be installed with it. */
	readonly needs: readonly string[];
	/** The name that `npm pack` gives it: `flotilla-cli-0.1.0.tgz`. */
	readonly file: string;
}

export function publishedPackages(root: string): Package[] {
	const manifests = globSync('packages/{*,engines/*}/package.json', { cwd: root }).sort();
	return manifests.flatMap((path) => {
		const manifest = JSON.parse(readFileSync(join(root, path), 'utf8'));
		if (manifest.private === true) return [];
		const { name, version, dependencies = {} } = manifest;
		const needs = Object.keys(dependencies).filter((need) =>
			/^(?:@flotilla\/|flotilla$)/.test(need),
		);
		const file = `${name.replace('@', '').replace('/', '-')}-${version}.tgz`;
		return [{ name, directory: join(root, path, '..'), needs, file }];
	});
}

/** Removes compiled files whose sources are gone: the compiler leaves them behind. */
export function removeLeftovers({ directory }: Package): void {
	for (const path of globSync('dist/**/*.{js,ts,map}', { cwd: directory })) {
		const [, source] = /^dist.(?!page\b)(.+?)(?:\.d)?\.[jt]s(?:\.map)?$/.exec(path) ?? [];
		const isOfSource = ['ts', 'tsx'].some((end) =>
			existsSync(join(directory, 'src', `${source}.${end}`)),
		);
		if (source !== undefined && !isOfSource) rmSync(join(directory, path));
	}
}

/** Returns whether a package has no tarball, or a file that is newer. */
export function isStale({ directory }: Package, tarball: string): boolean {
	const packed = statSync(tarball, { throwIfNoEntry: false });
	if (packed === undefined) return true;
	return globSync('{*,{bin,dist,src,templates}/**}', { cwd: directory })
		.map((path) => statSync(join(directory, path)))
		.some((found) => found.isFile() && found.mtimeMs > packed.mtimeMs);
}
