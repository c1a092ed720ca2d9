import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import type { OrmName } from '../../../packages/cli/src/new/orms.ts';
import { projectFiles } from '../../../packages/cli/src/new/template.ts';
import { generatePrismaClient, peers } from './peer-packages.ts';

/** Writes the project of `flotilla new --orm` where it finds the packages of this checkout. Returns its directory. */
export async function writeProject(orm: OrmName): Promise<URL> {
	// Among the peers, Drizzle has another version than that of the template.
	const directory = new URL(
		`.flotilla/new-${orm}/`,
		orm === 'prisma' ? peers : new URL('../../..', import.meta.url),
	);
	rmSync(directory, { recursive: true, force: true });
	for (const [path, text] of projectFiles(`with-${orm}`, { hasVendor: false, orm })) {
		const file = new URL(path, directory);
		mkdirSync(new URL('.', file), { recursive: true });
		writeFileSync(file, text);
	}
	if (orm === 'prisma') await generatePrismaClient(directory);
	return directory;
}
