import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { shownPath, UsageError } from '@flotilla/server/cli';
import { isPlatformPackage } from './layout.ts';

/** The packages that a build copies instead of bundling them, with all their dependencies. */
export class UnbundledPackages {
	readonly directories: Set<string> = new Set();
	/** The directory of each dependency, by the path at which Node looks for it first. */
	readonly links: Map<string, string> = new Map();

	add(directory: string): void {
		if (this.directories.has(directory)) return;
		this.directories.add(directory);
		const file = join(directory, 'package.json');
		const manifest = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
		const { dependencies, optionalDependencies, peerDependencies } = manifest;
		for (const name of Object.keys({
			...dependencies,
			...optionalDependencies,
			...peerDependencies,
		})) {
			this.addDependency(directory, name);
		}
	}

	/** Skips a package that is not installed, as it is missing without a build too. */
	addDependency(directory: string, name: string): void {
		if (isPlatformPackage(name)) {
			throw new UsageError(
				`${shownPath(directory)} would load a second copy of ${name} from outside of the bundle, so nothing was built. Run this app without a build.`,
			);
		}
		const parents = createRequire(join(directory, 'package.json')).resolve.paths(`${name}/`) ?? [];
		const found = parents.map((parent) => join(parent, name)).find(existsSync);
		if (found === undefined) return;
		const real = realpathSync(found);
		this.links.set(join(directory, 'node_modules', name), real);
		this.add(real);
	}
}
