import { resolve } from 'node:path';
import { createSecureContext } from 'node:tls';
import type { ConsoleOptions } from '@flotilla/console';
import { openCollector } from '@flotilla/opentelemetry/collector';
import { followSecret } from '@flotilla/server/admin';
import { UsageError, warn } from '@flotilla/server/cli';
import { telemetryDirectory } from '@flotilla/server/project';
import { checkTokens, readTextFile } from 'flotilla/internal';
import { main } from 'flotilla/run';
import { serveConsole } from '../console/serve.ts';
import { isLoopback } from '../dev/developer.ts';

export interface CollectRequest {
	readonly data: string;
	readonly host: string;
	readonly port: number;
	readonly processes?: string;
	readonly alertWebhook?: string;
	readonly tlsCertificate?: string;
	readonly tlsPrivateKey?: string;
	readonly json?: boolean;
}

/** Runs a collector until the process is asked to stop. */
export async function collect(request: CollectRequest): Promise<void> {
	const { host, port, json } = request;
	// Compose passes an unset variable as an empty one.
	const webhook = request.alertWebhook || undefined;
	const data = resolve(request.data);
	const tls = tlsOf(request);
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
		const isDevelopment = (token ?? tls) === undefined && isLoopback(listener.address.host);
		opened.use(collector);
		opened.use(
			serveConsole(collector, {
				data,
				processes: [request.processes],
				isDevelopment,
				tls,
				hasRemote: true,
			}),
		);
		const consoleUrl = tls ? url.replace('http:', 'https:') : url;
		const text = `The collector runs in process ${processId}, data in ${data}\n\n  OTLP     ${url}\n  Console  ${consoleUrl}\n`;
		print(json ? JSON.stringify({ url, processId, data }) : text);
		return opened;
	});
}

/** Checks the files now, because the console loads only at its first visit. */
function tlsOf(request: CollectRequest): ConsoleOptions['tls'] {
	const { tlsCertificate: certificate, tlsPrivateKey: privateKey } = request;
	if ((certificate ?? privateKey) === undefined) return undefined;
	if (certificate === undefined || privateKey === undefined) {
		throw new UsageError('HTTPS needs both --tls-certificate and --tls-private-key.');
	}
	try {
		createSecureContext({ cert: readTextFile(certificate), key: readTextFile(privateKey) });
	} catch (error) {
		throw new UsageError(
			`${certificate} and ${privateKey} are not a certificate and its key, so nothing was started: ${(error as Error).message}`,
		);
	}
	return { certificate, privateKey };
}
