import type { MeshPolicy } from '@flotilla/mesh';
import { fileVersion, requireOwn, UsageError } from '@flotilla/server/cli';
import { importModule } from '@flotilla/server/project';

/** Imports the present content of a `mesh.ts`. */
export async function loadPolicy(file: string): Promise<MeshPolicy> {
	// Commands take this file when none is named.
	if (file === 'mesh.ts') requireOwn(file, './mesh.ts');
	const version = fileVersion(file);
	if (version === '') throw new UsageError(`There is no file ${file}.`);
	const policy = (await importModule(file, version)).default as MeshPolicy | undefined;
	if (policy !== undefined && Array.isArray(policy?.allow)) return policy;
	throw new UsageError(`${file} exports no mesh({ ... }) by default.`);
}
