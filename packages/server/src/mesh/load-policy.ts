import type { MeshPolicy } from '@flotilla/mesh';
import { fileVersion } from '../config/file-version.ts';
import { contractsIn } from '../project/app-module.ts';
import { type FoundContracts, findContracts } from '../project/find-contracts.ts';
import { importModule } from '../project/import-module.ts';
import { openProject } from '../project/open-project.ts';
import { requireOwn } from '../project/ownership.ts';
import { projectOf } from '../project/project.ts';
import { readSettings } from '../project/project-settings.ts';
import { UsageError } from '../usage-error.ts';

export interface PolicyFlags {
	readonly app?: string;
	readonly config?: string;
}

interface FoundPolicy extends Pick<FoundContracts, 'name' | 'contracts'> {
	readonly policy: MeshPolicy;
	/** Absent if the policy is a setting. */
	readonly source?: { readonly file: string; readonly version: string };
}

/** Returns the policy in the named file, else the setting `mesh.policy`, else that in `mesh.ts`. */
export async function findPolicy(
	named: string | undefined,
	{ app: path, config }: PolicyFlags,
): Promise<FoundPolicy> {
	if (named === undefined) {
		const { mesh } = await readSettings(projectOf(path, { config }), { config });
		if (mesh?.policy !== undefined) {
			const { app } = await openProject(path, { config });
			return { policy: mesh.policy, name: app.name, contracts: contractsIn(app) };
		}
	}
	if (config !== undefined)
		throw new UsageError(`With --config, set mesh.policy in ${config}, and name no other file.`);
	const file = named ?? 'mesh.ts';
	const source = { file, version: fileVersion(file) };
	return { source, policy: await loadPolicy(file), ...(await findContracts(path)) };
}

/** Imports the current content of a `mesh.ts`. */
export async function loadPolicy(file: string): Promise<MeshPolicy> {
	// Commands take this file when none is named.
	if (file === 'mesh.ts') requireOwn(file, './mesh.ts');
	const version = fileVersion(file);
	if (version === '') throw new UsageError(`There is no file ${file}.`);
	const policy = (await importModule(file, version)).default as MeshPolicy | undefined;
	if (policy !== undefined && Array.isArray(policy?.allow)) return policy;
	throw new UsageError(`${file} exports no mesh({ ... }) by default.`);
}
