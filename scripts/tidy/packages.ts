import type { Finding } from './finding.ts';
import type { Repository } from './repository.ts';

/** From the bottom to the top: a package depends only on packages of lower rows. */
const ROWS: readonly RegExp[] = [
	/^packages\/(?:checkers|protocols|loader)$/,
	/^packages\/flotilla$/,
	/^packages\/(?:conformance|ai|api-page|http|orm|react|webhooks)$/,
	/^packages\/(?:gateway|engines\/(?!pglite$).+)$/,
	/^packages\/engines\/pglite$/,
	/^packages\/opentelemetry$/,
	/^packages\/mesh$/,
	/^packages\/(?:better-auth|console|server)$/,
	/^packages\/simulator$/,
	/^packages\/cli$/,
	/^packages\/create$/,
	/^examples\/(?:events|go|plain-shop|saas|vouchers|shop\/contracts)$/,
	/^examples\/shop\/(?!app$).+$/,
	/^examples\/shop\/app$/,
	/^benchmarks$/,
];

/** Projects that depend on no package of this repository. */
const APART = /\/(?:templates|peers)(?:\/|$)|^(?:site|scripts\/release\/tools)$/;

/** Needed to develop a service, never to run one. */
const FOR_DEVELOPMENT = /^packages\/(?:conformance|simulator)$/;

const rowOf = (directory: string): number => ROWS.findIndex((row) => row.test(directory));
const COMMANDS = rowOf('packages/cli');

const TYPE_CHECKED =
	/^(?:scripts|tests|packages\/cli\/templates)\/|^(?:benchmarks|(?:packages|examples)\/.+?)\/src\/|^examples\/(?:plain-shop|saas)\//;

/** The compiler and the test run find every source. */
export function checkPlaces({ paths }: Repository): Finding[] {
	return paths
		.filter((path) => /\.tsx?$/.test(path) && !TYPE_CHECKED.test(path))
		.map((path) => ({
			path,
			line: 1,
			problem: 'no type check sees this file',
			remedy: 'move it to the src directory of a workspace, to tests/ or to scripts/',
		}));
}

/** Biome holds that every import is declared; this holds that declarations point downwards. */
export function checkPackages({ workspaces }: Repository): Finding[] {
	return workspaces.flatMap(({ directory, manifest }) => {
		const row = rowOf(directory);
		const find = (problem: string, remedy: string): Finding[] => [
			{ path: `${directory}/package.json`, line: 1, problem, remedy },
		];
		if (row === -1) {
			return APART.test(directory)
				? []
				: find(`${directory} has no row`, 'give it one in scripts/tidy/packages.ts');
		}
		const { dependencies = {}, devDependencies = {} } = manifest;
		return workspaces.flatMap(({ directory: target, manifest: { name = '' } }) => {
			if (name in dependencies && FOR_DEVELOPMENT.test(target) && row < COMMANDS) {
				return find(`depends on ${target} at run time`, 'move it to devDependencies');
			}
			if (!(name in dependencies || name in devDependencies) || rowOf(target) < row) return [];
			return find(
				`depends on ${target}, which is not below it`,
				'move what both need below, or the test that needs both into tests/',
			);
		});
	});
}
