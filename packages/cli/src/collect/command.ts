import { wholeNumber } from '@flotilla/server/cli';
import { type Command, Option } from 'commander';
import type { CollectRequest } from './collect.ts';

/** `flotilla collect`: one collector for a fleet. */
export function addCollect(cli: Command): void {
	cli
		.command('collect')
		.description('Collect traces, logs and metrics, and serve the web console')
		.option('--data <DIR>', 'the directory in which to store telemetry', '.flotilla/collector')
		.option('--host <ADDRESS>', 'the address to listen on', '127.0.0.1')
		.option(
			'--port <PORT>',
			'the port for OTLP and the console; 0 picks a free one',
			wholeNumber(0, 65_535),
			4318,
		)
		.option(
			'--processes <DIR>',
			'the data directory of the app whose work the console shows (default: the apps running in this directory)',
		)
		.addOption(
			new Option('--alert-webhook <URL>', 'a URL that receives each alert as JSON').env(
				'FLOTILLA_ALERT_WEBHOOK',
			),
		)
		.option(
			'--tls-certificate <FILE>',
			'a PEM certificate, with which the console serves only HTTPS',
		)
		.option('--tls-private-key <FILE>', 'the private key of that certificate')
		.option('--json', 'print the address as JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (request: CollectRequest) => {
			const { collect } = await import('./collect.ts');
			await collect(request);
		});
}

const EXAMPLES = `
Examples:
  flotilla collect --data /var/lib/console --host 10.0.0.2
  flotilla run --telemetry http://10.0.0.2:4318

With FLOTILLA_TELEMETRY_TOKEN, senders need OTEL_EXPORTER_OTLP_HEADERS=authorization=Bearer%20TOKEN.
With FLOTILLA_ADMIN_ADDRESS and FLOTILLA_ADMIN_TOKEN, the console operates an app on other machines.
Exit codes: 0 stopped by SIGTERM or Ctrl-C, 1 it could not start, 2 an option is unusable`;
