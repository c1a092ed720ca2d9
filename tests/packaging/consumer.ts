import { mkdtempSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { environmentOf, must } from './commands.ts';

export const root: URL = new URL('../../', import.meta.url);
const packed: URL = new URL('.flotilla/packages/', root);

const manifestOf = (directory: string) =>
	JSON.parse(readFileSync(new URL(`${directory}package.json`, root), 'utf8'));
const { devDependencies } = manifestOf('');

/** The other packages of a user. The compilers are older than that of this repository. */
const OTHERS = {
	zod: devDependencies.zod,
	typescript: devDependencies.typescript,
	'typescript-5': 'npm:typescript@5.9.3',
	'@types/node': '^26.0.0',
	...manifestOf('packages/better-auth/').peerDependencies,
	...manifestOf('packages/orm/').peerDependencies,
	...manifestOf('packages/react/').devDependencies,
	...manifestOf('packages/ai/').peerDependencies,
};

export type PackedPackages = Readonly<Record<string, { readonly file: string }>>;

/** Packs the published packages. @returns The tarballs by package name. */
export async function pack(): Promise<PackedPackages> {
	await must(`'${process.execPath}' scripts/pack.ts`, fileURLToPath(root));
	return JSON.parse(readFileSync(new URL('index.json', packed), 'utf8'));
}

/** Creates an empty directory outside of this repository. */
export function emptyDirectory(name: string): string {
	return mkdtempSync(join(realpathSync(tmpdir()), `flotilla-${name}-`));
}

/** Runs `flotilla new` in this checkout for a user who has this Node. @returns The output of `--json`. */
export async function newProject(directory: string, options = ''): Promise<string> {
	// A Node in `node_modules` does not count as the user's. The project would bring its own, and npm would prefer that one.
	const node = join(dirname(directory), 'node');
	symlinkSync(process.execPath, node);
	const line = `npx flotilla new ${directory} ${options} --json 2>/dev/null`;
	return must(line, fileURLToPath(root), environmentOf(node));
}

/** Installs all of our packages from tarballs in a new directory. */
export async function installAll(packages: PackedPackages): Promise<string> {
	const directory = emptyDirectory('consumer');
	const ours = Object.entries(packages).map(([name, { file }]) => [
		name,
		`file:${fileURLToPath(new URL(file, packed))}`,
	]);
	const dependencies = { ...Object.fromEntries(ours), ...OTHERS };
	const manifest = { name: 'consumer', private: true, type: 'module', dependencies };
	writeFileSync(join(directory, 'package.json'), JSON.stringify(manifest));
	await must('npm install --prefer-offline --no-audit --no-fund --loglevel=error', directory);
	return directory;
}
