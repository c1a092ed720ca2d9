import { projectOf } from '../project/project.ts';
import { runProject } from '../project/run-project.ts';
import type { RunningApp } from '../project/running-app.ts';
import type { Settings } from '../project/settings.ts';
import type { TypedSettings } from '../project/settings-options.ts';
import { startInstances } from '../project/workers.ts';
import { addressLines, edgeAddresses } from './addresses.ts';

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
			const running = await startInstances(app, settings, { project, typed });
			process.print(json ? jsonOf(running, process.id) : textOf(running, settings, process.id));
			return running;
		},
	});
}

function jsonOf({ edge, fleet, data }: RunningApp, processId: number): string {
	const { name: app, address } = fleet;
	return JSON.stringify({
		app,
		...(edge && { url: edge.url }),
		processId,
		data,
		...(address && { address: `${address.host}:${address.port}` }),
	});
}

function textOf(
	{ edge, fleet, data, consoleUrl }: RunningApp,
	settings: Settings,
	processId: number,
): string {
	const { name, address, operationsUrl } = fleet;
	const lines =
		edge && addressLines({ ...edgeAddresses(edge.url, fleet.contracts, settings), consoleUrl });
	const what = edge === undefined ? `${String(settings.serve)} of ${name}` : name;
	return [
		`${what} runs in process ${processId}, data in ${data}\n`,
		...(lines === undefined ? [] : [lines]),
		...(address === undefined ? [] : [`  Fleet    ${address.host}:${address.port}`]),
		`  Metrics  ${operationsUrl}/metrics\n`,
	].join('\n');
}
