import { parseDuration, wholeNumber } from '@flotilla/server/cli';
import { Argument, type Command } from 'commander';
import type { DrillOptions } from './drill.ts';

const RATE_MAX = 1_000;

/** `flotilla drill`: breaks a running fleet under load, and measures what its callers notice. */
export function addDrill(cli: Command): void {
	cli
		.command('drill')
		.description('Inject a fault into a running app under load, and measure the impact')
		.addArgument(
			new Argument('<FAULT>', 'the fault to inject').choices([
				'kill',
				'freeze',
				'cut',
				'delay',
				'slow',
				'full-disk',
				'restart',
			]),
		)
		.argument('<SERVICE>', 'the service to break, or gateway')
		.argument('<OPERATION>', 'the operation to call, as SERVICE.OPERATION, such as products.search')
		.argument('[JSON]', 'the input as a JSON object, or - to read it from standard input')
		.option('--rate <NUMBER>', 'calls per second (default: 100)', wholeNumber(1, RATE_MAX))
		.option(
			'--for <DURATION>',
			'how long freeze, cut, delay, slow and full-disk last (default: 10s)',
			parseDuration,
		)
		.option(
			'--before <DURATION>',
			'how long calls run before the fault (default: 5s)',
			parseDuration,
		)
		.option(
			'--after <DURATION>',
			'how long the app has to recover after the fault (default: 10s)',
			parseDuration,
		)
		.option(
			'--data <DIR>',
			'the data directory of the app (default: the app running in this directory)',
		)
		.option('--json', 'print the measurements as JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (fault, service, operation, input, options: DrillOptions) => {
			const { drill } = await import('./drill.ts');
			process.exit(await drill({ fault, service, operation, input }, options));
		});
}

const EXAMPLES = `
Examples:
  flotilla drill kill products products.search
  flotilla drill freeze products products.get '{"sku":"COF-001"}' --rate 200 --for 30s
  flotilla drill restart gateway products.search

The fleet runs by \`flotilla up\` in this directory. FLOTILLA_TOKEN is the bearer token of the calls.
Exit codes: 0 the fleet recovered, 1 it did not, 2 the drill was impossible, 130 stopped by Ctrl-C`;
