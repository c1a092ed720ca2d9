import { freePort, whenResponding } from './ports.ts';
import { processDirectory } from './scratch.ts';
import { spawnWithUs } from './spawn-with-us.ts';

/** A proxy in front of a server on this machine. */
export interface ReverseProxy {
	/** The id of its process. */
	readonly id: number;
	readonly port: number;
	stop(): void;
}

const START_LIMIT_MS = 10_000;

/**
 * Starts a process on a free port, with a temporary directory as its home.
 *
 * @param prepare Writes the configuration, and returns the command.
 */
export async function startReverseProxy(
	prepare: (directory: string, port: number) => readonly string[],
): Promise<ReverseProxy> {
	const directory = processDirectory();
	const port = await freePort();
	const child = spawnWithUs(prepare(directory, port), {
		stdio: ['ignore', 'ignore', 'inherit'],
		env: { PATH: process.env.PATH, HOME: directory },
	});
	const stop = (): void => void child.kill('SIGTERM');
	try {
		await whenResponding(port, '/nothing', START_LIMIT_MS);
	} catch (error) {
		stop();
		throw error;
	}
	return { id: child.pid ?? 0, port, stop };
}
