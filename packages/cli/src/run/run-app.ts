import type { Settings, TypedSettings } from '@flotilla/server/cli';
import { projectOf } from '@flotilla/server/cli';
import type { RunningApp } from '@flotilla/server/project';
import { runProject, startInstances } from '@flotilla/server/project';
import { withConsole } from '../console/serve.ts';
import { addressLines, gatewayAddresses } from './addresses.ts';

export interface RunRequest {
	readonly path: string | undefined;
	readonly typed: TypedSettings;
	readonly arguments: readonly string[];
	readonly json: boolean;
}

/** Runs an app until the process is asked to stop. */
export async function runApp(request: RunRequest): Promise<void> {
	const { path, typed, json } = request;
	const project = projectOf(path, typed);
	await runProject({
		project,
		typed,
		arguments: request.arguments,
		start: async (app, settings, process) => {
			const running = withConsole(await startInstances(app, settings, { project, typed }), false);
			process.print(json ? jsonOf(running, process.id) : textOf(running, settings, process.id));
			return running;
		},
	});
}

function jsonOf({ gateway, fleet, data }: RunningApp, processId: number): string {
	const { name: app, address } = fleet;
	return JSON.stringify({
		app,
		...(gateway && { url: gateway.url }),
		processId,
		data,
		...(address && { address: `${address.host}:${address.port}` }),
	});
}

function textOf(
	{ gateway, fleet, data, collector }: RunningApp,
	settings: Settings,
	processId: number,
): string {
	const { name, address, operationsUrl } = fleet;
	const lines =
		gateway &&
		addressLines({
			...gatewayAddresses(gateway.url, fleet.contracts, settings),
			consoleUrl: collector?.url,
		});
	const what = gateway === undefined ? `${String(settings.serve)} of ${name}` : name;
	return [
		`${what} runs in process ${processId}, data in ${data}\n`,
		...(lines === undefined ? [] : [lines]),
		...(address === undefined ? [] : [`  Fleet    ${address.host}:${address.port}`]),
		`  Metrics  ${operationsUrl}/metrics\n`,
	].join('\n');
}
