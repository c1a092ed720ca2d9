import type { Finding } from './finding.ts';
import type { Manifest, Repository, Workspace } from './repository.ts';

/** Sources are published without tests, so that source maps lead to the original TypeScript. */
const FILES = [
	'dist',
	'src',
	'!**/*.tsbuildinfo',
	'!dist/**/*.test.*',
	'!dist/**/testing-*',
	'!src/**/*.test.*',
	'!src/**/testing-*',
];

/** Node takes the first condition that fits, so the one of this repository comes first. */
const CONDITIONS = 'flotilla-src, types, default';

/** Every package can be published as it is. The packages and examples have one version. */
export function checkManifests({ root, workspaces, paths }: Repository): Finding[] {
	return workspaces.flatMap((workspace) => {
		const { directory, manifest } = workspace;
		const missing = directory.startsWith('packages/') ? missingIn(workspace, paths) : [];
		const isVersioned = /^(?:packages|examples)\//.test(directory);
		if (isVersioned && manifest.version !== root.version) missing.push(`version ${root.version}`);
		return missing.map((name) => ({
			path: `${directory}/package.json`,
			line: 1,
			problem: `lacks ${name}`,
			remedy: 'add it',
		}));
	});
}

function missingIn({ directory, manifest }: Workspace, paths: readonly string[]): string[] {
	const isOnlyCommand = manifest.bin !== undefined && manifest.exports === undefined;
	const wanted = {
		'license Apache-2.0': manifest.license === 'Apache-2.0',
		description: manifest.description,
		keywords: manifest.keywords?.length,
		'engines.node >=26.1': manifest.engines?.node === '>=26.1',
		...(!isOnlyCommand && ofLibrary(manifest)),
		...Object.fromEntries(
			['README.md', 'LICENSE'].map((file) => [file, paths.includes(`${directory}/${file}`)]),
		),
	};
	return Object.entries(wanted).flatMap(([name, isThere]) => (isThere ? [] : [name]));
}

/** Returns the parts that a package needs if others import it, and whether it has each. */
function ofLibrary(manifest: Manifest): Record<string, boolean> {
	const { exports = '', files = [] } = manifest;
	const entries = Object.entries(typeof exports === 'string' ? { '.': exports } : exports);
	return {
		'sideEffects, which bundlers read': manifest.sideEffects !== undefined,
		...Object.fromEntries(
			entries.map(([entry, target]) => [
				`${CONDITIONS} in this order in exports['${entry}']`,
				Object.keys(target ?? {}).join(', ') === CONDITIONS,
			]),
		),
		...Object.fromEntries(FILES.map((file) => [`${file} in files`, files.includes(file)])),
	};
}
