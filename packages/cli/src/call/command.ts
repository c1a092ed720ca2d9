import { parseDuration } from '@flotilla/server/cli';
import type { Command } from 'commander';
import type { CallArguments } from './call.ts';

/** `flotilla call`: calls an operation of a running app. */
export function addCall(cli: Command): void {
	cli
		.command('call')
		.description('Call an operation of a running app')
		.argument('<OPERATION>', 'SERVICE.OPERATION, such as orders.place')
		.argument('[JSON]', 'the input as a JSON object, or - to read it from standard input')
		.option('--url <URL>', 'the URL of the gateway (default: the app running in this directory)')
		.option('--data <DIR>', 'the data directory of a local app')
		.option('--token <TOKEN>', 'a bearer token (default: the developer token)')
		.option('--organization <NAME>', 'the organization, and so the tenant, to call for')
		.option('--idempotency-key <KEY>', 'a retry with the same key gets the first response')
		.option(
			'--timeout <DURATION>',
			'how long to wait for the response or stream, such as 5s',
			parseDuration,
		)
		.option('--json', 'print the response or error as one line of JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (operation: string, json: string | undefined, options: CallArguments) => {
			const { call } = await import('./call.ts');
			process.exitCode = await call(operation, json, options);
		});
}

const EXAMPLES = `
Examples:
  flotilla call products.search
  flotilla call orders.place '{"lines":[{"sku":"COF-002","quantity":2}]}' --idempotency-key k1
  flotilla call orders.watch '{"id":"7"}' --url https://shop.example --json
  jq -n '{name:"Ada"}' | flotilla call greeter.greet -

The variables FLOTILLA_URL and FLOTILLA_TOKEN replace --url and --token. Items of a streaming result
are printed as they arrive.
Exit codes: 0 succeeded, 1 rejected or failed, 2 not reachable or no such operation, 130 stopped by Ctrl-C`;
