import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { withTargets } from '../markdown/links.ts';
import type { Package } from '../pack/package-files.ts';
import { outputOf, run } from './commands.ts';
import { fileUrlOf } from './repository-url.ts';

export interface Release {
	readonly root: string;
	readonly version: string;
	/** The web address of the repository. */
	readonly repository: string;
}

/** Sorts packages so that each follows those that it needs. A release that stops halfway then has no package that cannot be installed. */
export function inInstallOrder<One extends Pick<Package, 'name' | 'needs'>>(
	packages: readonly One[],
): One[] {
	const sorted = new Set<One>();
	const add = (one: One): void => {
		for (const need of packages.filter(({ name }) => one.needs.includes(name))) add(need);
		sorted.add(one);
	};
	packages.forEach(add);
	return [...sorted];
}

/** Publishes the tarball of `npm run pack`, unless the registry has this version. */
export function publish(one: Package, release: Release): void {
	const { root, version } = release;
	if (outputOf(root, 'npm', 'view', `${one.name}@${version}`, 'version') === version) {
		console.log(`${one.name}@${version} is published already`);
		return;
	}
	using staging = mkdtempDisposableSync(join(tmpdir(), 'flotilla-release-'));
	run(staging.path, 'tar', '-xzf', join(root, '.flotilla/packages', one.file));
	const unpacked = join(staging.path, 'package');
	linkToRepository(unpacked, relative(root, one.directory), release);
	const tag = version.includes('-') ? 'next' : 'latest';
	run(root, 'npm', 'publish', unpacked, '--access=public', `--tag=${tag}`, '--loglevel=warn');
}

/** The address is added only now, so that a fork publishes links to itself, which provenance requires. */
function linkToRepository(unpacked: string, directory: string, release: Release): void {
	const { repository, version } = release;
	const change = (file: string, edit: (text: string) => string): void =>
		writeFileSync(join(unpacked, file), edit(readFileSync(join(unpacked, file), 'utf8')));
	const fields = {
		repository: { type: 'git', url: `git+${repository}.git`, directory },
		homepage: `${repository}#readme`,
		bugs: `${repository}/issues`,
	};
	change('package.json', (text) => JSON.stringify({ ...JSON.parse(text), ...fields }, null, '\t'));
	change('README.md', (text) =>
		withTargets({ path: `${directory}/README.md`, text }, (link) =>
			fileUrlOf(repository, `v${version}`, link),
		),
	);
}
