import { pathToFileURL } from 'node:url';
import type { MeshPolicy } from '@flotilla/mesh';
import { fileVersion, requireOwn, UsageError } from '@flotilla/server/cli';

/** Imports the present content of a `mesh.ts`. Errors of the module pass through. */
export async function loadPolicy(file: string): Promise<MeshPolicy> {
	// Commands take this file when none is named.
	if (file === 'mesh.ts') requireOwn(file, './mesh.ts');
	const version = fileVersion(file);
	if (version === '') throw new UsageError(`There is no file ${file}.`);
	const { default: policy } = await import(`${pathToFileURL(file).href}?${version}`);
	if (Array.isArray(policy?.allow)) return policy;
	throw new UsageError(`${file} exports no mesh({ ... }) by default.`);
}
