import { parseDuration, wholeNumber } from '@flotilla/server/cli';
import { Argument, type Command } from 'commander';
import type { DrillOptions } from './drill.ts';

const RATE_MAX = 1_000;

/** `flotilla drill`: breaks a running fleet under load, and measures what its callers notice. */
export function addDrill(program: Command): void {
	program
		.command('drill')
		.description('Breaks a process of a running fleet under load, and measures what callers notice')
		.addArgument(
			new Argument('<FAULT>', 'what happens').choices([
				'kill',
				'freeze',
				'cut',
				'delay',
				'slow',
				'full-disk',
				'restart',
			]),
		)
		.argument('<SERVICE>', 'whose process it happens to; or gateway')
		.argument('<OPERATION>', 'what callers call: SERVICE.OPERATION, such as products.search')
		.argument('[JSON]', 'the input, a JSON object; - reads it from standard input')
		.option('--rate <NUMBER>', 'calls a second (default: 100)', wholeNumber(1, RATE_MAX))
		.option(
			'--for <DURATION>',
			'how long freeze, cut, delay, slow and full-disk last (default: 10s)',
			parseDuration,
		)
		.option('--data <DIR>', 'the data folder of the fleet (default: the one that runs here)')
		.option('--json', 'JSON: one object with the measurements')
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

The fleet runs by \`flotilla up\` in this folder. FLOTILLA_TOKEN is the bearer token of the calls.
Exit codes: 0 the fleet recovered, 1 it did not, 2 the drill was impossible, 130 stopped by Ctrl-C`;
