import { parseDuration, wholeNumber } from '@flotilla/server/cli';
import type { Command } from 'commander';
import type { LoadOptions } from './load.ts';

const RATE_MAX = 5_000;

/** `flotilla load`: a load test. */
export function addLoad(cli: Command): void {
	cli
		.command('load')
		.description('Load-test an operation, and measure latency and CPU cost')
		.argument('<OPERATION>', 'SERVICE.OPERATION, such as products.search')
		.argument('[JSON]', 'the input as a JSON object, or - to read it from standard input')
		.option('--rate <NUMBER>', 'calls per second', wholeNumber(1, RATE_MAX), 100)
		.option('--for <DURATION>', 'the duration of the test (default: 30s)', parseDuration)
		.option('--url <URL>', 'the URL of the gateway (default: the app running in this directory)')
		.option('--data <DIR>', 'the data directory of a local app')
		.option('--out <FILE>', 'saves what the processes here used, for `flotilla capacity`')
		.option('--json', 'print the result as JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (operation: string, input: string | undefined, options: LoadOptions) => {
			const { load } = await import('./load.ts');
			process.exit(await load(operation, input, options));
		});
}

const EXAMPLES = `
Examples:
  flotilla load products.search --rate 500 --for 1m
  flotilla load products.get '{"sku":"COF-001"}' --rate 200 --out load-200.json

Commands take effect, each under a new idempotency key. FLOTILLA_TOKEN is the bearer token of the calls.
Exit codes: 0 all calls succeeded, 1 some failed, 2 the test was impossible, 130 stopped by Ctrl-C`;
