import { wholeNumber } from '@flotilla/server/cli';
import { type Command, Option } from 'commander';
import type { CollectRequest } from './collect.ts';

/** `flotilla collect`: one collector for a fleet. */
export function addCollect(program: Command): void {
	program
		.command('collect')
		.description('Receives and keeps the telemetry of a fleet, and serves its console')
		.option('--data <DIR>', 'the folder that keeps the data', '.flotilla/collector')
		.option('--host <ADDRESS>', 'the address that it listens on', '127.0.0.1')
		.option('--port <PORT>', 'for OTLP and the console; 0 for any', wholeNumber(0, 65_535), 4318)
		.option(
			'--processes <DIR>',
			'the data folder of a process or a fleet whose work it shows (default: all that run here)',
		)
		.addOption(
			new Option('--alert-webhook <URL>', 'gets each alert as JSON').env('FLOTILLA_ALERT_WEBHOOK'),
		)
		.option('--json', 'JSON: one object with the address')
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
Exit codes: 0 stopped by SIGTERM or Ctrl-C, 1 it could not start`;
