import type { Argument, Command, Option } from 'commander';

/** A suggestion for the word at the cursor. */
export interface Candidate {
	readonly word: string;
	readonly description: string;
}

/**
 * Suggests completions for the last of the typed `words`. Empty where any text or a file name is
 * allowed.
 */
export async function candidates(
	cli: Command,
	words: readonly string[],
): Promise<readonly Candidate[]> {
	// bash splits `--name=value` into three words.
	const typed = words.at(-1) === '=' ? '' : (words.at(-1) ?? '');
	let command = cli;
	let operands = 0;
	let option: Option | undefined;
	for (const word of words.slice(0, -1).filter((one) => one !== '=')) {
		if (option !== undefined) option = undefined;
		else if (word === '--') return [];
		else if (word.startsWith('-')) option = optionTakingValue(command, word);
		else {
			const next = command.commands.find((one) => one.name() === word);
			if (next === undefined) operands++;
			else [command, operands] = [next, 0];
		}
	}
	const [, assigned = ''] = /^(--[^=]+=)/.exec(typed) ?? [];
	if (assigned !== '') option = optionTakingValue(command, assigned.slice(0, -1));
	const found =
		option !== undefined
			? (await valuesOf(command, option)).map((value) => of(`${assigned}${value}`))
			: typed.startsWith('-')
				? optionsOf(command)
				: await operandsOf(command, operands);
	return found.filter(({ word }) => word.startsWith(typed));
}

const of = (word: string, description = ''): Candidate => ({ word, description });

function optionTakingValue(command: Command, flag: string): Option | undefined {
	const option = command.options.find(({ long, short }) => flag === long || flag === short);
	return option?.required || option?.optional ? option : undefined;
}

function optionsOf(command: Command): readonly Candidate[] {
	return command
		.createHelp()
		.visibleOptions(command)
		.map(({ long, short, description }) => of(long ?? short ?? '', description));
}

async function operandsOf(command: Command, index: number): Promise<readonly Candidate[]> {
	if (command.commands.length > 0) {
		const below = index > 0 ? [] : command.createHelp().visibleCommands(command);
		return below.map((one) => of(one.name(), one.description()));
	}
	const argument = command.registeredArguments[index];
	return argument === undefined ? [] : (await valuesOf(command, argument)).map((one) => of(one));
}

/** Returns the allowed values of an option or argument. */
async function valuesOf(command: Command, place: Option | Argument): Promise<readonly string[]> {
	if (place.argChoices !== undefined) return place.argChoices;
	switch (`${command.name()} ${place.name()}`) {
		case 'explain CODE':
			return Object.keys((await import('flotilla')).errorTable);
		case 'verify model':
			return Object.keys((await import('@flotilla/checkers')).verifiable);
		default:
			return [];
	}
}
