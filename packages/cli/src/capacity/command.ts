import { collected, parseDuration, wholeNumber } from '@flotilla/server/cli';
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { CapacityOptions } from './capacity.ts';
import { RATE_MAX } from './plan.ts';

/** `flotilla capacity`: plans a fleet from measured cost. */
export function addCapacity(cli: Command): void {
	cli
		.command('capacity')
		.description('Estimate instances, CPU and cost for a request rate, and name the bottleneck')
		.argument('[APP]', 'a module, or a directory with flotilla.config.ts, app.ts or src/app.ts')
		.requiredOption('--rate <NUMBER>', 'requests per second', wholeNumber(1, RATE_MAX))
		.addOption(
			new Option(
				'--from <FILE>',
				'a result of `flotilla load --out`; repeatable (default: stored telemetry)',
			)
				.argParser(collected)
				.conflicts(['last', 'data']),
		)
		.option('--last <DURATION>', 'the period of telemetry to use (default: 15m)', parseDuration)
		.option('--data <DIR>', 'the data directory with the telemetry')
		.option('--core-hour <PRICE>', 'the price per core-hour, such as 0.04', parsePrice)
		.option(
			'--machines <NUMBER>',
			'the number of machines to spread the processes over',
			wholeNumber(1, 10_000),
			3,
		)
		.option(
			'--connections <NUMBER>',
			'max_connections of PostgreSQL (default: 100, if it is configured)',
			wholeNumber(1, 100_000),
		)
		.option('--config <FILE>', 'the configuration file (default: flotilla.config.ts)')
		.option('--json', 'print the plan as JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (path: string | undefined, options: CapacityOptions) => {
			const { capacity } = await import('./capacity.ts');
			process.exit(await capacity(path, options));
		});
}

function parsePrice(text: string): number {
	if (/^\d{1,9}(?:\.\d+)?$/.test(text)) return Number(text);
	throw new InvalidArgumentError('Write a price such as 0.04.');
}

const EXAMPLES = `
Examples:
  flotilla capacity --rate 500
  flotilla capacity --rate 500 --from load-200.json --from load-800.json --core-hour 0.04

Exit codes: 0 the rate is possible, 1 something gives out below it, 2 there is no measurement`;
