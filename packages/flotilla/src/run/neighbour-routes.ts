import { z } from 'zod';
import { httpRoute } from '../admin/http-route.ts';
import { brokenRoute, type NamedRoute } from '../admin/route.ts';
import type { Disk } from '../host/disk.ts';
import { readWhole } from '../host/whole-file.ts';
import { isRunning } from '../node/process.ts';
import { findDirectories } from './data-directories.ts';
import { descriptionFile } from './operations-port.ts';

const Description = z.object({
	url: z.string(),
	token: z.string(),
	processId: z.int(),
	services: z.array(z.string()).default([]),
	aliases: z.array(z.string()).default([]),
});

/**
 * Creates a route to each other process and worker thread that runs in the data directory of this app. No registry lists
 * a gateway, or the threads of a process without a transport.
 */
export async function neighbourRoutes(
	disk: Disk,
	app: string,
	place: { readonly dataDir: string; readonly appDir: string | undefined },
): Promise<readonly NamedRoute[]> {
	try {
		const { own, all } = await findDirectories(disk, app, place);
		const others = all.filter(({ path }) => path !== own.path);
		return (await Promise.all(others.map(({ path }) => routesTo(disk, path)))).flat();
	} catch (error) {
		// A damaged directory is reported, and does not hide the processes that the registry lists.
		return [brokenRoute({ name: place.appDir ?? place.dataDir }, error)];
	}
}

async function routesTo(disk: Disk, directory: string): Promise<readonly NamedRoute[]> {
	const text = await readWhole(disk, directory, descriptionFile);
	if (text === undefined) return [];
	const { url, token, processId, services, aliases } = Description.parse(JSON.parse(text));
	// A killed process leaves its file behind.
	if (!isRunning(processId)) return [];
	return [httpRoute({ url, token, services, aliases, name: directory, forward: false })];
}
