import { spawnSync } from 'node:child_process';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

/** A way into a package: `flotilla/run`. */
export interface Entry {
	readonly name: string;
	readonly packageName: string;
	/** The description of the package. */
	readonly description: string;
	/** The `.d.ts` file, as the compiler writes it. */
	readonly declarations: string;
}

/** Entries that only other packages of this repository import. */
const WITHOUT_INTERFACE = new Set([
	'@flotilla/api-page',
	'@flotilla/gateway/limits',
	'@flotilla/http',
	'@flotilla/gateway/check-server',
	'@flotilla/http/grpc',
	'@flotilla/http/protobuf',
	'@flotilla/http/proxy',
	'@flotilla/loader',
	'@flotilla/loader/register',
	'@flotilla/server/admin',
	'@flotilla/server/cli',
	'@flotilla/server/project',
	'@flotilla/server/settings',
	'@flotilla/server/snapshot',
	'flotilla/internal',
	'flotilla/internal/admin',
	'flotilla/internal/client',
	'flotilla/internal/commands',
	'flotilla/internal/connectors',
	'flotilla/internal/replication',
	'flotilla/internal/run',
	'flotilla/internal/files',
	'flotilla/internal/shards',
	'flotilla/internal/sql',
]);

/**
 * Compiles the declarations of all published packages.
 *
 * @param directory An empty one inside of the repository, so that packages are found from there.
 */
export function compileEntries(root: string, directory: string): Entry[] {
	const manifests = globSync('packages/{*,engines/*}/package.json', { cwd: root }).sort();
	const entries = manifests.flatMap((path) => {
		const manifest = JSON.parse(readFileSync(join(root, path), 'utf8'));
		const { name, description, exports = {} } = manifest;
		if (manifest.private) return [];
		return Object.entries<Readonly<Record<string, string>>>(exports)
			.map(([entry, conditions]) => [entry, conditions['flotilla-src'] ?? ''] as const)
			.filter(
				([entry, source]) => source.endsWith('.ts') && !WITHOUT_INTERFACE.has(join(name, entry)),
			)
			.map(([entry, source]) => ({
				name: join(name, entry),
				packageName: name,
				description,
				declarations: join(directory, dirname(path), source.replace(/\.ts$/, '.d.ts')),
			}));
	});
	const up = relative(directory, root);
	const config = {
		extends: join(up, 'tsconfig.base.json'),
		compilerOptions: {
			composite: false,
			declaration: true,
			emitDeclarationOnly: true,
			declarationMap: false,
			sourceMap: false,
			types: ['node'],
			rootDir: up,
			outDir: '.',
		},
		// All files by name: those that are reached through node_modules would count as external.
		files: manifests
			.flatMap((path) => globSync(`${dirname(path)}/src/**/*.ts`, { cwd: root }))
			.filter(
				(path) =>
					!/\.test\.ts$|(?:^|\/)testing-[^/]+\.ts$|^packages\/api-page\/|\/src\/page\//.test(path),
			)
			.map((path) => join(up, path)),
	};
	writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(config));
	const compiler = join(root, 'node_modules/.bin/tsc');
	const options = { encoding: 'utf8' } as const;
	const { status, stdout } = spawnSync(compiler, ['-p', directory, '--pretty', 'false'], options);
	if (status !== 0) throw new Error(`the declarations do not compile:\n${stdout}`);
	return entries;
}
