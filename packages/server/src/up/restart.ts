import { stopTimeoutOf } from '../config/limits.ts';
import { projectOf } from '../project/project.ts';
import { readSettings } from '../project/project-settings.ts';
import { processesOf, replace } from './fleet-process.ts';
import type { MemberRequest } from './messages.ts';

/**
 * Restarts the processes of a service one after another. The next one ends only when the successor
 * of the last one is ready.
 *
 * @param fleet The arguments of the `flotilla up` that runs them, as far as they name its data directory.
 * @throws {UsageError} The service does not run here, or a successor is not ready in time.
 */
export async function restart(
	service: string,
	{ path, flags }: Pick<MemberRequest, 'path' | 'flags'>,
): Promise<void> {
	const settings = await readSettings(projectOf(path, flags), flags);
	const stopMs = stopTimeoutOf(settings);
	for (const one of await processesOf(service, settings.dataDir)) {
		const successor = await replace(one, 'SIGTERM', { stopMs });
		console.log(`${service}: process ${successor} has replaced ${one.processId}`);
	}
}
