import { type Fleet, writeWhole } from 'flotilla/run';
import { describeRunning, RUNNING_FILE, type RunningDescription } from './running-description.ts';

/** Writes the file by which `flotilla call` and other commands find the gateway of this process. */
export function writeRunning(
	{ name: app, host }: Fleet,
	dataDir: string,
	gateway: Pick<RunningDescription, 'url' | 'hasDeveloper'>,
): Promise<void> {
	const text = describeRunning({ app, processId: process.pid, ...gateway });
	return writeWhole(host.disk, dataDir, RUNNING_FILE, text, 0o600);
}
