import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

/** The directory with Prisma, Knex and Drizzle 1.0, which take 300 MB, and are installed on demand. */
export const peers: URL = new URL('./peers/', import.meta.url);

const prisma = fileURLToPath(new URL('node_modules/prisma/build/index.js', peers));

/** The option `skip` of a test that needs them. */
export const noPeers: string | false =
	!existsSync(prisma) && 'Prisma is not installed: npm run engines -- orm-peers';

/** Runs `prisma generate` in a directory. */
export async function generatePrismaClient(directory: URL): Promise<void> {
	// Without these, it asks for updates, and downloads a native binary that only migrations need.
	const offline = { CHECKPOINT_DISABLE: '1', PRISMA_SCHEMA_ENGINE_BINARY: process.execPath };
	await promisify(execFile)(process.execPath, [prisma, 'generate'], {
		cwd: directory,
		env: { ...process.env, ...offline },
	});
}
