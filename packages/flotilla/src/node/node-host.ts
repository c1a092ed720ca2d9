import { homedir } from 'node:os';
import { join } from 'node:path';
import type { FlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import type { LogLevel } from '../host/logs.ts';
import { NodeClock } from './clock.ts';
import { connect } from './connect.ts';
import { NodeCryptography } from './cryptography.ts';
import { NodeDatabases } from './databases.ts';
import { NodeDisk } from './disk.ts';
import { endProcess } from './end-process.ts';
import { listen } from './listener.ts';
import { NodeLogs } from './logs.ts';
import { nodeRandom } from './random.ts';

export interface NodeHostOptions {
	/** The file descriptor for log lines; 2, standard error, when absent. */
	readonly logFileDescriptor?: number;
	/** The lowest level that is logged; `info` when absent. */
	readonly logLevel?: LogLevel;
	/** Makes `random` reproducible, for tests. `crypto` stays unpredictable. */
	readonly seed?: number | string;
}

/** Creates the real host, on Node.js. */
export function nodeHost(options: NodeHostOptions = {}): Host {
	const { logFileDescriptor: fileDescriptor, logLevel: level, seed } = options;
	const clock = new NodeClock();
	const random = nodeRandom(seed);
	const logs = new NodeLogs({ fileDescriptor, level });
	const end = (reason: string, cause?: unknown): void => {
		const { message: error, code, stack } = (cause ?? {}) as Partial<FlotillaError>;
		const message = `the process ends, because ${reason}`;
		const fields = code === undefined ? { error, stack } : { error, code };
		logs.write({ timeMs: clock.wallMs(), level: 'error', message, fields });
		endProcess(1);
	};
	const diskFailed = (error: FlotillaError): void => end('its disk failed', error);
	return {
		clock,
		random,
		crypto: new NodeCryptography(),
		network: { listen, connect },
		disk: new NodeDisk(diskFailed),
		databases: new NodeDatabases(clock, random, diskFailed),
		logs,
		end,
		environment: process.env,
		...userDirectory(),
	};
}

function userDirectory(): Pick<Host, 'userDirectory'> {
	try {
		return { userDirectory: join(homedir(), '.flotilla') };
	} catch {
		return {};
	}
}
