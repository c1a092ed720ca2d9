import { ORMS, type OrmName } from './orms.ts';

/** Options for the package.json of a new project. */
export interface ManifestParts {
	readonly name: string;
	/** The version or tarball of each package of the platform. */
	readonly platform: Readonly<Record<string, string>>;
	readonly orm?: OrmName | undefined;
}

/** The packages of the platform that the files of a project import. */
export const PLATFORM: readonly string[] = [
	'flotilla',
	'@flotilla/server',
	'@flotilla/loader',
	'@flotilla/cli',
	'@flotilla/simulator',
];

/** The packages of the platform that production does not install. The last three come as tarballs beside the others. */
const FOR_DEVELOPMENT = ['cli', 'simulator', 'pglite', 'checkers', 'console', 'mesh'].map(
	(name) => `@flotilla/${name}`,
);

/** The package that connects to PostgreSQL. */
export const POSTGRES = '@flotilla/postgres';

/** The packages that a project with a query library needs besides that one. */
export const FOR_ORMS: readonly string[] = ['@flotilla/orm', '@flotilla/pglite'];

/** Third-party packages. A test keeps their versions equal to those of this repository. */
export const OTHERS = {
	// With any other version, each package of the platform would install its own copy.
	dependencies: { zod: '4.7.4' },
	devDependencies: { '@types/node': '^26.0.0', typescript: '^7.1.2' },
} as const;

/** An app cannot have the same name as one of its dependencies. */
export const dependencyNames: readonly string[] = [
	...PLATFORM,
	POSTGRES,
	...Object.values(OTHERS).flatMap((packages) => Object.keys(packages)),
	...Object.values(ORMS).flatMap((orm) =>
		Object.keys({ ...orm.dependencies, ...orm.devDependencies }),
	),
];

const SCRIPTS = {
	dev: 'flotilla dev',
	start: 'flotilla run',
	test: 'node --import @flotilla/loader/register --test "src/**/*.test.ts"',
	sim: 'flotilla sim',
	check: 'tsc',
};

/** The package.json of a new project. */
export function manifestText({ name, platform, orm }: ManifestParts): string {
	const library = orm && ORMS[orm];
	const { production = [], development = [] } = Object.groupBy(Object.entries(platform), ([one]) =>
		FOR_DEVELOPMENT.includes(one) ? 'development' : 'production',
	);
	const manifest = {
		name,
		version: '0.1.0',
		private: true,
		type: 'module',
		engines: { node: '>=26.1' },
		scripts: { ...SCRIPTS, ...library?.scripts },
		dependencies: sorted({
			...Object.fromEntries(production),
			...OTHERS.dependencies,
			...library?.dependencies,
		}),
		devDependencies: sorted({
			...Object.fromEntries(development),
			...OTHERS.devDependencies,
			...library?.devDependencies,
		}),
	};
	return `${JSON.stringify(manifest, null, '\t')}\n`;
}

/**
 * The pnpm-workspace.yaml of a project, or `''` if it needs none. Unlike npm, pnpm does not use tarballs for each other by
 * itself, and fails at an install script that is neither allowed nor denied.
 */
export function pnpmSettingsText(
	tarballs: ManifestParts['platform'],
	orm: OrmName | undefined,
): string {
	const section = (
		head: string,
		entries: readonly (readonly [string, string | false])[],
	): string =>
		entries.length === 0
			? ''
			: `${head}:\n${entries.map(([name, to]) => `  '${name}': ${to}\n`).join('')}`;
	const denied = (orm && ORMS[orm].installScripts) ?? [];
	return (
		section(
			'# Keeps pnpm from asking a registry for the packages in vendor/.\noverrides',
			Object.entries(sorted(tarballs)),
		) +
		section(
			'# These packages work without their install scripts.\nallowBuilds',
			denied.map((name) => [name, false]),
		)
	);
}

/** Sorts packages by name, as npm does. */
function sorted(packages: Readonly<Record<string, string>>): Record<string, string> {
	return Object.fromEntries(Object.entries(packages).sort(([a], [b]) => (a < b ? -1 : 1)));
}
