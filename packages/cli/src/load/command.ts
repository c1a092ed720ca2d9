import { parseDuration, wholeNumber } from '@flotilla/server/cli';
import type { Command } from 'commander';
import type { LoadOptions } from './load.ts';

const RATE_MAX = 5_000;

/** `flotilla load`: a load test. */
export function addLoad(program: Command): void {
	program
		.command('load')
		.description('Calls an operation at a steady rate, and measures latency and cost')
		.argument('<OPERATION>', 'SERVICE.OPERATION, such as products.search')
		.argument('[JSON]', 'the input, a JSON object; - reads it from standard input')
		.option('--rate <NUMBER>', 'calls a second', wholeNumber(1, RATE_MAX), 100)
		.option('--for <DURATION>', 'how long it lasts (default: 30s)', parseDuration)
		.option('--url <URL>', 'the address of the app (default: the app that runs here)')
		.option('--data <DIR>', 'the data folder of the app or its fleet')
		.option('--out <FILE>', 'saves what the processes here used, for `flotilla capacity`')
		.option('--json', 'JSON: one object with the result')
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
