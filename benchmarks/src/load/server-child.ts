import { fork } from 'node:child_process';
import { asking, stopped } from '../harness/child-process.ts';
import { nodeFlags } from '../harness/node-flags.ts';
import type { ServerCalls } from './server-process.ts';
import { kill } from './spawn-with-us.ts';

/** A server in its own process: see `server-process.ts`. */
export interface ServerChild {
	readonly id: number;
	readonly port: number;
	handlerRuns(): Promise<number>;
	/** @throws {Error} A feature in the variant's name was not active. */
	prove(): Promise<void>;
	stop(): void;
	/** Stops it, and waits for its end. */
	end(): Promise<void>;
	kill(): Promise<void>;
}

/** @param module The URL of a module with the exports of `ServerModule`. */
export async function forkServer(module: string, option = ''): Promise<ServerChild> {
	const file = new URL('./server-process.ts', import.meta.url);
	const child = fork(file, [module, option], {
		execArgv: [...process.execArgv, ...nodeFlags],
		stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
	});
	const ask = asking<ServerCalls>(child);
	return {
		id: child.pid ?? 0,
		port: await ask('port'),
		handlerRuns: () => ask('handlerRuns'),
		prove: () => ask('prove'),
		stop: () => child.disconnect(),
		end: () => {
			if (child.connected) child.disconnect();
			return stopped(child);
		},
		kill: () => kill(child),
	};
}
