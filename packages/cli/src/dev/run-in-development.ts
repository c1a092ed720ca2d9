import { projectOf } from '@flotilla/server/cli';
import { runProject, startApp } from '@flotilla/server/project';
import { withConsole } from '../console/serve.ts';
import { extendLock } from '../contract/write-lock.ts';
import { gatewayAddresses } from '../run/addresses.ts';
import { UsageError } from '../usage-error.ts';
import { callLine } from './call-line.ts';
import { developer, isLoopback } from './developer.ts';
import type { DevMessage, DevRequest } from './messages.ts';

/** Limits how long an open stream delays the restart after a change. */
const DRAIN_MS = 2_000;

/** Runs a project in this process, and accepts the developer token. */
export async function runInDevelopment(
	request: DevRequest,
	tell: (message: DevMessage) => void,
): Promise<void> {
	try {
		await run(request, tell);
	} catch (error) {
		if (!(error instanceof UsageError)) throw error;
		console.error(`error: ${error.message}`);
		// Timers or servers of the module could keep the process alive.
		process.exit(1);
	}
}

async function run(request: DevRequest, tell: (message: DevMessage) => void): Promise<void> {
	const project = projectOf(request.path, request.typed);
	await runProject({
		project,
		typed: request.typed,
		arguments: request.arguments,
		onProgram: () => tell({ kind: 'program' }),
		start: async (app, settings, { id }) => {
			extendLock(app, project.directory);
			const running = await startApp(app, settings, {
				project,
				drainMs: DRAIN_MS,
				verifier: async (fleet, data, host) =>
					isLoopback(host) ? developer(fleet, data) : undefined,
			});
			const { fleet, gateway, data } = running;
			if (gateway === undefined) {
				await running[Symbol.asyncDispose]();
				throw new UsageError(
					'`flotilla dev` runs the whole app. To run a part, use `flotilla run`.',
				);
			}
			const isOpen = isLoopback(gateway.address.host);
			const call = await callLine(fleet.contracts, { data, isOpen });
			tell({
				kind: 'running',
				...gatewayAddresses(gateway.url, fleet.contracts, settings),
				consoleUrl: running.collector?.url,
				app: app.name,
				processId: id,
				data,
				...(call !== undefined && { call }),
				...(!isOpen && { noDeveloper: `${settings.host} can be reached from other machines` }),
				...(settings.port === 0 && { chosenPort: gateway.address.port }),
			});
			return withConsole(running, isOpen);
		},
	});
}
