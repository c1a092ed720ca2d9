import { formatAddress } from '../config/address.ts';
import type { Settings } from '../config/config.ts';
import type { Flags } from '../config/flags.ts';
import { furtherShards } from '../config/shards.ts';
import { projectOf } from '../project/project.ts';
import { runProject } from '../project/run-project.ts';
import type { Server } from '../serve/instance.ts';
import { addressLines, gatewayAddresses } from './addresses.ts';

/** Serves the console for an app, if that has its own collector. Production has no console. */
export type OpenConsole = (server: Server) => Promise<AsyncDisposable | undefined>;

export interface RunRequest {
	readonly path: string | undefined;
	readonly flags: Flags;
	readonly arguments: readonly string[];
	readonly json: boolean;
	readonly openConsole: OpenConsole | undefined;
}

/** Runs an app until the process is asked to stop. */
export async function runApp(request: RunRequest): Promise<void> {
	const { path, flags, json, openConsole } = request;
	await runProject({
		project: projectOf(path, flags),
		flags,
		arguments: request.arguments,
		start: async ({ settings, serve }, { id, print }) => {
			await using opened = new AsyncDisposableStack();
			// A part of an app would store only parts of traces.
			const hasConsole = openConsole !== undefined && settings.serve === undefined;
			const server = opened.use(await serve(hasConsole ? { telemetry: 'local' } : {}));
			const consoleUrl = opened.use(await openConsole?.(server)) && server.collector?.url;
			print(json ? jsonOf(server, id) : textOf(server, settings, { id, consoleUrl }));
			return opened.move();
		},
	});
}

function jsonOf({ gateway, fleet, dataDir }: Server, processId: number): string {
	const { name: app, address } = fleet;
	return JSON.stringify({
		app,
		...(gateway && { url: gateway.url }),
		processId,
		data: dataDir,
		...(address && { address: formatAddress(address) }),
	});
}

function textOf(
	{ gateway, fleet, dataDir }: Server,
	settings: Settings,
	{ id, consoleUrl }: { readonly id: number; readonly consoleUrl: string | undefined },
): string {
	const { name, address, operationsUrl, contracts } = fleet;
	const what = gateway === undefined ? `${settings.serve} of ${name}` : name;
	const shards = [1, ...furtherShards(settings)];
	const lines = [
		gateway && addressLines({ ...gatewayAddresses(gateway.url, contracts, settings), consoleUrl }),
		address && `  Fleet    ${formatAddress(address)}`,
		shards.length > 1 &&
			settings.serve?.length !== 0 &&
			`  Shard    ${settings.shard ?? 1} of ${shards.join(', ')}. Each needs its own process: use --shard, or \`flotilla up\`.`,
		operationsUrl && `  Metrics  ${operationsUrl}/metrics`,
	];
	return `${what} runs in process ${id}, data in ${dataDir}\n\n${lines.filter(Boolean).join('\n')}\n`;
}
