import { parseDuration, wholeNumber } from '@flotilla/server/cli';
import { type Command, InvalidArgumentError, Option } from 'commander';

const ROWS_MAX = 10_000;

/** Also takes the request id of an error response, which begins with the id of its trace. */
function parseTraceId(text: string): string {
	const [, traceId] = /^([\da-f]{32})(?:-[\da-f]{16})?$/.exec(text.toLowerCase()) ?? [];
	if (traceId !== undefined) return traceId;
	throw new InvalidArgumentError('Write the 32 hexadecimal digits of a trace, or a request id.');
}

/** `flotilla traces`, `logs` and `top`: ask the API of the console. */
export function addConsoleCommands(cli: Command): void {
	const add = (
		name: 'traces' | 'logs' | 'top',
		description: string,
		...examples: string[]
	): Command =>
		cli
			.command(name)
			.description(description)
			.option('--service <NAME>', 'only this service')
			.option('--since <DURATION>', 'how far back, such as 10m', parseDuration)
			.option('--count <NUMBER>', 'the maximum number of rows', wholeNumber(1, ROWS_MAX), 50)
			.option(
				'--url <URL>',
				'the URL of the console; needs FLOTILLA_TOKEN (default: the one running in this directory)',
			)
			.option('--data <DIR>', 'the data directory of an app or a collector')
			.option('--json', 'print one JSON object per line')
			.addHelpText(
				'after',
				`\nExamples:\n${examples.map((one) => `  flotilla ${name} ${one}`).join('\n')}`,
			)
			.action(async (options) => (await import('./queries.ts'))[name](options));
	add('traces', 'Search traces, or show one', '--failed --since 10m', '--trace 4bf92f35…')
		.option('--operation <NAME>', 'only traces with this operation, such as orders@1/place')
		.option('--failed', 'only traces in which something failed')
		.option('--slower <DURATION>', 'only traces that took at least this long', parseDuration)
		.option('--trace <ID>', 'print the spans of this trace or request', parseTraceId);
	add('logs', 'Search the logs of all processes', '--trace 4bf92f35…', '--level warn --follow')
		.option('--text <WORDS>', 'only lines with these words')
		.addOption(
			new Option('--level <LEVEL>', 'the minimum level').choices([
				'debug',
				'info',
				'warn',
				'error',
			]),
		)
		.option('--trace <ID>', 'only the lines of this trace or request', parseTraceId)
		.option('--follow', 'keep printing new lines');
	add(
		'top',
		'List the busiest operations with their rate, errors and latency',
		'--since 5m',
		'--service orders',
	);
}
