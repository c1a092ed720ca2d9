import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { CommanderError } from 'commander';
import { commands } from './main.ts';

const root = join(import.meta.dirname, '../../..');
const page = readFileSync(join(root, 'docs/reference/commands.md'), 'utf8');

/** Returns the section of the page about a command. */
function sectionOf(name: string): string {
	const [, section = ''] = page.split(`\n## ${name}\n`);
	return section.split('\n## ')[0] ?? '';
}

type Command = ReturnType<typeof commands>;

/** Returns the commands that have an action, and their command lines. */
function deeds(
	command: Command,
	path = '',
): readonly { readonly command: Command; path: string }[] {
	return command
		.createHelp()
		.visibleCommands(command)
		.flatMap((one) => {
			const own = `${path} ${one.name()}`.trim();
			return one.commands.length === 0 ? [{ command: one, path: own }] : deeds(one, own);
		});
}

test('docs/reference/commands.md has every command with its arguments, and no option that it lacks', () => {
	const all = deeds(commands());
	assert.ok(all.length >= 8);
	for (const { command, path } of all) {
		const section = sectionOf(path);
		assert.notEqual(section, '', `${path} has no section`);
		const usage = ['flotilla', path, ...argumentsOf(command), '[options]'].join(' ');
		assert.ok(section.includes(`\`${usage}\``), usage);
		const rows = section.split('\n').filter((line) => line.startsWith('| `-'));
		const shown = new Set(rows.map((line) => /^\| `([^`]+)`/.exec(line)?.[1]));
		const unknown = shown.difference(new Set(command.options.map(({ flags }) => flags)));
		assert.deepEqual([...unknown], [], `the options of ${path}`);
	}
});

test('every command has examples, and those that scripts read have --json', () => {
	// The node for Maelstrom speaks nothing but JSON.
	const withOneFormat = new Set([
		'contract import',
		'contract export',
		'completion',
		'new',
		'maelstrom',
	]);
	for (const { command, path } of deeds(commands())) {
		assert.match(helpOf(command), new RegExp(`Examples:\\n[\\s\\S]*flotilla ${path}`), path);
		const hasJson = command.options.some(({ long }) => long === '--json');
		assert.ok(hasJson || withOneFormat.has(path), path);
	}
});

test('the help lists every command in one of five groups, with a description of one line', () => {
	const cli = commands();
	const all = cli.createHelp().visibleCommands(cli);
	assert.equal(new Set(all.map((command) => command.helpGroup())).size, 5);
	for (const command of all) {
		assert.notEqual(command.helpGroup(), '', command.name());
		assert.match(command.description(), /^[A-Z].{9,79}$/, command.name());
	}
});

test('every command line in the documents and in the help is one that the parser accepts', async () => {
	const texts = [
		...globSync(['*.md', '{docs,examples,packages,benchmarks}/**/*.md'], {
			cwd: root,
			// The changelog names commands that no longer exist.
			exclude: ['**/node_modules', '**/dist', 'CHANGELOG.md'],
		}).map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') })),
		...deeds(commands()).map(({ command, path }) => ({
			path: `flotilla ${path} --help`,
			text: `\`\`\`sh\n${helpOf(command).split('Examples:')[1]}\`\`\``,
		})),
	];
	const lines = texts.flatMap(({ path, text }) => linesOf(text).map((line) => ({ path, ...line })));
	assert.ok(lines.length > 300, `only ${lines.length} lines`);
	const cli = commands();
	disarm(cli);
	const rejected: string[] = [];
	for (const { path, words, isWhole } of lines) {
		const rejection = isWhole ? await rejectionOf(cli, words) : unknownName(cli, words);
		if (rejection !== undefined)
			rejected.push(`${path}: flotilla ${words.join(' ')}: ${rejection}`);
	}
	assert.deepEqual(rejected, []);
});

const FENCE = /^ *```(?<language>\w*).*\n(?<code>[\s\S]*?)^ *```$/gm;
/** A command line ends at a pipe, a redirection, a comment, or the gap before a description. */
const LINE =
	/(?:^\s*|npx |[("|] ?)flotilla +(?<rest>(?:'[^']*'|"[^"]*"|[^|>#&;)'"\\\n ]| (?! ))+)/gm;

/** Finds the lines to run, in fences, and those that a sentence names, which may lack parts. */
function linesOf(markdown: string): { words: string[]; isWhole: boolean }[] {
	const find = (code: string, isWhole: boolean) =>
		[...code.matchAll(LINE)].map(({ groups }) => ({
			words: (groups?.rest?.match(/'[^']*'|"[^"]*"|\S+/g) ?? []).map((word) =>
				word.replace(/^(['"])(.*)\1$/s, '$2'),
			),
			isWhole,
		}));
	const fences = [...markdown.matchAll(FENCE)].map(({ groups }) => groups ?? {});
	const spans = markdown.replaceAll(FENCE, '').match(/`[^`]+`/g) ?? [];
	return [
		...fences.flatMap(({ language, code = '' }) =>
			language === 'sh' || language === 'yaml'
				? find(code.replaceAll(/ *\\\n\s*/g, ' '), true)
				: [],
		),
		...spans.flatMap((span) => find(span.slice(1, -1).replaceAll(/\s+/g, ' '), false)),
	];
}

/** Lets the commands parse, but neither print nor act. */
function disarm(command: Command): void {
	// `verify` adds a listener at each parse.
	setMaxListeners(0, command as never);
	command.configureOutput({ writeOut: () => {}, writeErr: () => {}, outputError: () => {} });
	if (command.commands.length === 0) command.action(() => {});
	command.commands.forEach(disarm);
}

async function rejectionOf(cli: Command, words: readonly string[]): Promise<string | undefined> {
	const own = words.includes('--') ? words.slice(0, words.indexOf('--')) : words;
	try {
		await cli.parseAsync(own, { from: 'user' });
		return undefined;
	} catch (error) {
		const { exitCode, message } = error as CommanderError;
		const isPlaceholder = /argument '(?:[A-Z]+|.*…)' is invalid/.test(message);
		return exitCode === 0 || isPlaceholder ? undefined : message;
	}
}

function unknownName(cli: Command, words: readonly string[]): string | undefined {
	let command = cli;
	for (const word of words) {
		if (word.startsWith('--') && word !== '--help') {
			// `flotilla members` stands for one of its commands.
			const options = [command, ...command.commands].flatMap((one) => one.options);
			if (!options.some(({ long }) => long === word)) return `no option ${word}`;
		} else if (command.commands.length > 0 && /^[a-z]/.test(word)) {
			const below = command.commands.find((one) => one.name() === word);
			if (below === undefined) return `no command ${word}`;
			command = below;
		}
	}
	return undefined;
}

function helpOf(command: Command): string {
	let help = '';
	command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
	return help;
}

function argumentsOf({ registeredArguments }: Command): readonly string[] {
	return registeredArguments.map((one) => (one.required ? `<${one.name()}>` : `[${one.name()}]`));
}
