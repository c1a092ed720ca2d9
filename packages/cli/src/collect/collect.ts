import { resolve } from 'node:path';
import { openCollector } from '@flotilla/opentelemetry/collector';
import { followSecret, warn } from '@flotilla/server/cli';
import { telemetryDirectory } from '@flotilla/server/project';
import { checkTokens } from 'flotilla/engine';
import { main } from 'flotilla/run';
import { serveConsole } from '../console/serve.ts';
import { isLoopback } from '../dev/developer.ts';

export interface CollectRequest {
	readonly data: string;
	readonly host: string;
	readonly port: number;
	readonly processes?: string;
	readonly alertWebhook?: string;
	readonly json?: boolean;
}

/** Runs a collector until the process is asked to stop. */
export async function collect(request: CollectRequest): Promise<void> {
	const { host, port, alertWebhook: webhook, json } = request;
	const data = resolve(request.data);
	await main(async ({ environment, id: processId, print }) => {
		const setting = environment.FLOTILLA_TELEMETRY_TOKEN;
		const token = setting
			? followSecret('FLOTILLA_TELEMETRY_TOKEN', setting, checkTokens)
			: undefined;
		const directory = telemetryDirectory(data);
		const collector = await openCollector({ directory, host, port, token, webhook, warn });
		const { url, listener } = collector;
		if (token === undefined && !isLoopback(listener.address.host)) {
			warn(
				`Every machine that reaches ${host} can add telemetry. To require a token, set FLOTILLA_TELEMETRY_TOKEN.`,
			);
		}
		const opened = new AsyncDisposableStack();
		const isDevelopment = token === undefined && isLoopback(listener.address.host);
		opened.use(collector);
		opened.use(
			serveConsole(collector, {
				data,
				processes: [request.processes],
				isDevelopment,
				hasRemote: true,
			}),
		);
		const text = `The collector runs in process ${processId}, data in ${data}\n\n  OTLP     ${url}\n  Console  ${url}\n`;
		print(json ? JSON.stringify({ url, processId, data }) : text);
		return opened;
	});
}
