import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { UsageError } from '@flotilla/server/cli';
import { installedTarballs } from './installed-tarballs.ts';
import { PLATFORM, POSTGRES } from './manifest.ts';

/** The source of the platform's packages for a new project. */
export interface PlatformPackages {
	/** By name: a version in the registry, or a `file:` path relative to the project. */
	readonly wanted: Readonly<Record<string, string>>;
	/**
	 * Absolute paths of tarballs to copy into the project's `vendor` directory. They include those that
	 * the project may need later, because no registry has them.
	 */
	readonly tarballs: readonly string[];
}

/** A tarball in the output of `npm run pack`. */
interface Packed {
	readonly file: string;
	readonly needs: readonly string[];
}

/**
 * Finds the packages. A checkout of the repository packs them, because no registry has its
 * versions. An installed command uses its own source.
 *
 * @param names Those that the project imports itself.
 * @throws {UsageError} They cannot be packed, or one of them is missing beside the others.
 */
export function platformPackages(names: readonly string[]): PlatformPackages {
	const root = fileURLToPath(new URL('../../../../', import.meta.url));
	const packer = join(root, 'scripts/pack.ts');
	return existsSync(packer) ? packedIn(root, packer, names) : ofThisVersion(names);
}

/** Returns the source of this installed command: a registry, or tarballs. */
function ofThisVersion(names: readonly string[]): PlatformPackages {
	const installed = installedTarballs(PLATFORM, new URL('../../../../', import.meta.url));
	if (installed !== undefined) {
		const tarballs = new Map(installed);
		for (const name of [...names, POSTGRES]) {
			const path = besides(installed, name);
			if (path !== undefined) tarballs.set(name, path);
			else if (names.includes(name)) {
				throw new UsageError(
					`The tarball of ${name} is not beside those of this command, so nothing was written.`,
				);
			}
		}
		const wanted = [...tarballs]
			.filter(([name]) => name !== POSTGRES || names.includes(name))
			.map(([name, path]) => [name, `file:vendor/${basename(path)}`]);
		return { wanted: Object.fromEntries(wanted), tarballs: [...tarballs.values()] };
	}
	const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
	const { version } = JSON.parse(manifest) as { readonly version: string };
	return { wanted: Object.fromEntries(names.map((name) => [name, version])), tarballs: [] };
}

/** The tarball of a package in the directory of those that this command was installed from. */
function besides(installed: ReadonlyMap<string, string>, name: string): string | undefined {
	const known = installed.get(name);
	if (known !== undefined) return known;
	const commands = installed.get('@flotilla/cli') ?? '';
	const path = join(dirname(commands), basename(commands).replace('-cli-', `-${basename(name)}-`));
	return path !== commands && existsSync(path) ? path : undefined;
}

function packedIn(root: string, packer: string, chosen: readonly string[]): PlatformPackages {
	console.error('Packing the packages of this checkout (npm run pack) ...');
	const { status, stdout, stderr } = spawnSync(process.execPath, [packer], {
		cwd: root,
		encoding: 'utf8',
	});
	if (status !== 0) {
		throw new UsageError(
			`The packages of this checkout cannot be packed, so nothing was written:\n\n${stdout}${stderr}`,
		);
	}
	const directory = join(root, '.flotilla/packages');
	const index: Readonly<Record<string, Packed>> = JSON.parse(
		readFileSync(join(directory, 'index.json'), 'utf8'),
	);
	const names = [...withNeeds(chosen, index)].sort();
	const fileOf = (name: string): string => index[name]?.file ?? '';
	return {
		wanted: Object.fromEntries(names.map((name) => [name, `file:vendor/${fileOf(name)}`])),
		tarballs: Object.keys(index)
			.filter((name) => name !== 'create-flotilla')
			.map((name) => join(directory, fileOf(name))),
	};
}

/** Adds the dependencies of the packages, so that npm does not look for them in a registry. */
function withNeeds(names: readonly string[], index: Readonly<Record<string, Packed>>): Set<string> {
	const found = new Set(names);
	for (const name of found) for (const need of index[name]?.needs ?? []) found.add(need);
	return found;
}
