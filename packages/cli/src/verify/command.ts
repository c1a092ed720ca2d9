import type { FormatName } from '@flotilla/checkers';
import { wholeNumber } from '@flotilla/server/cli';
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { VerifyArguments } from './verify.ts';

const FORMATS: readonly FormatName[] = ['json', 'edn', 'jepsen-log'];

const BUDGET_MAX = 1_000_000_000_000;

/** `flotilla verify`: checks the consistency of a recorded history. */
export function addVerify(cli: Command): void {
	cli
		.command('verify')
		.description('Check a recorded history for linearizability or another consistency model')
		.argument('<FILE>', 'the history file')
		.option('--model <NAME>', 'the model to check against (default: that of the file)')
		.addOption(formatOption())
		.option(
			'--consistency <NAME>',
			'the consistency to check, such as sequential or serializable (default: that of the file, or the strongest)',
		)
		.addOption(
			new Option(
				'--option <NAME=VALUE>',
				'an option of the model, such as initial=0; repeatable',
			).argParser(withOption),
		)
		.option(
			'--html <OUT>',
			'the file for the diagram of a violation (default: .flotilla/findings/NAME.html)',
		)
		.option(
			'--budget <STEPS>',
			'the maximum number of search steps, after which the result is unknown',
			wholeNumber(1, BUDGET_MAX),
		)
		.option('--json', 'print the result as JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (file: string, options: VerifyArguments) => {
			const { verify } = await import('./verify.ts');
			process.exitCode = verify(file, options);
		});
	// Only this command loads the checkers, because they are large. They name the models.
	cli.hook('preSubcommand', async (_, command) => {
		if (command.name() !== 'verify') return;
		const { models } = await import('./verify.ts');
		command.addHelpText('after', `\nModels:\n${models()}`);
	});
}

const EXAMPLES = `
Examples:
  flotilla verify history.jsonl
  flotilla verify etcd_007.log --model cas-register
  flotilla verify history.edn --model list-append --consistency snapshot-isolation
  flotilla verify transfers.json --model bank --option total=100 --html out.html

Exit codes: 0 it keeps the promise, 1 it does not, 2 unknown (the budget ended) or unreadable`;

function formatOption(): Option {
	const option = new Option(
		'--format <NAME>',
		'the format of the file (default: detected from its name or content)',
	).argParser(formatNamed);
	option.argChoices = [...FORMATS];
	return option;
}

/** Accepts `jsonl` for `json`. */
function formatNamed(name: string): FormatName {
	const format = name === 'jsonl' ? 'json' : FORMATS.find((one) => one === name);
	if (format !== undefined) return format;
	throw new InvalidArgumentError(`Choose one of ${FORMATS.join(', ')}.`);
}

/** Parses a value as JSON if possible, else keeps the text. */
function withOption(
	text: string,
	known: Readonly<Record<string, unknown>> = {},
): Readonly<Record<string, unknown>> {
	const [, name = '', value = ''] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
	if (name === '') throw new InvalidArgumentError('Write NAME=VALUE, such as initial=0.');
	try {
		return { ...known, [name]: JSON.parse(value) };
	} catch {
		return { ...known, [name]: value };
	}
}
