import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { app, contract, service } from 'flotilla';
import { type Fleet, type RunOptions, run, staticRegistry } from 'flotilla/run';
import { countedCalls } from '../load/counted-calls.ts';
import type { MeasuredServer } from '../load/measured-server.ts';
import { processDirectory } from '../load/scratch.ts';
import { Echo, type EchoClient, Message } from './echo.ts';

export const EchoService = contract('echo', {
	version: 1,
	queries: { echo: { input: Message, output: Message } },
});

export const echo = new Echo();
/** How long the handler waits before it responds. */
let delayMs = 0;

export const echoes = app('bench', [
	service(EchoService, () => ({
		queries: {
			echo: async (message) => {
				if (delayMs > 0) await sleep(delayMs);
				return echo.respond(message);
			},
		},
	})),
]);

/** Runs the app with default settings, and a data directory that lives as long as this process. */
function runEchoes(options: Pick<RunOptions, 'serve' | 'transport'>): Promise<Fleet> {
	return run(echoes, { ...options, dataDir: processDirectory(), logLevel: 'warn' });
}

/** @param delay How long the handler waits before it responds, in milliseconds; not at all when empty. */
export async function serve(delay: string): Promise<MeasuredServer> {
	delayMs = Number(delay);
	const listen = { host: '127.0.0.1', port: 0 };
	const fleet = await runEchoes({ transport: { registry: staticRegistry({}), listen } });
	return {
		port: fleet.address?.port ?? 0,
		handlerRuns: () => echo.runs,
		prove: () => {
			const counted = countedCalls(fleet, 'rpc_server_call_duration_seconds_count{');
			assert.equal(counted, echo.runs, 'metrics count every call');
			assert.ok(fleet.telemetry.spans.list().some(({ name }) => name === 'echo@1/echo'));
		},
	};
}

/** Calls the instances at these ports. */
export async function connect(...ports: readonly number[]): Promise<EchoClient> {
	const instances = ports.map((port) => ({ host: '127.0.0.1', port }));
	const fleet = await runEchoes({
		serve: [],
		transport: { registry: staticRegistry({ echo: instances }) },
	});
	const client = fleet.client(EchoService);
	return { echo: (message) => client.echo(message), close: () => fleet.close() };
}
