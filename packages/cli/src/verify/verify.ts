import { basename, extname, resolve } from 'node:path';
import {
	type Explanation,
	explanationPage,
	type FormatName,
	type Verdict,
	verdictText,
	verifiable,
	verifyHistory,
} from '@flotilla/checkers';
import { exitCodes, paint, printRows, shownPath, UsageError } from '@flotilla/server/cli';
import { readTextFile } from 'flotilla/internal';
import { writeText } from '../contract/write-text.ts';

/** The arguments of `flotilla verify`. */
export interface VerifyArguments {
	readonly model?: string;
	readonly consistency?: string;
	readonly option?: Readonly<Record<string, unknown>>;
	readonly format?: FormatName;
	readonly html?: string;
	readonly json?: boolean;
	readonly budget?: number;
}

/** The default directory for diagrams of violations. */
const DIRECTORY = '.flotilla/findings';

/** Formats by file extension; other files are recognised by their first characters. */
const formatOfEnding: Readonly<Record<string, FormatName>> = {
	'.json': 'json',
	'.jsonl': 'json',
	'.edn': 'edn',
	'.log': 'jepsen-log',
};

/** The header, which names the model, is within this many characters. */
const HEADER_LENGTH = 10_000;

/**
 * Checks a history.
 *
 * @returns The exit code.
 */
export function verify(path: string, options: VerifyArguments): number {
	const text = read(path);
	const format = options.format ?? formatOfEnding[extname(path).toLowerCase()];
	const { model, budget, consistency, json = false } = options;
	if (model !== undefined && !Object.hasOwn(verifiable, model)) {
		throw new UsageError(`There is no model '${model}'. Choose one of:\n${models()}`);
	}
	if (model === undefined && !hasHeader(text, format)) {
		throw new UsageError(`The file names no model. Add --model NAME:\n${models()}`);
	}
	const verdict = verifyHistory(text, {
		...(format !== undefined && { format }),
		...(model !== undefined && { model }),
		...(budget !== undefined && { budget: { steps: budget } }),
		options: { ...options.option, ...(consistency !== undefined && { consistency }) },
	});
	const picture =
		verdict.verdict === 'violation' ? draw(path, verdict.explanation, options) : undefined;
	const row = { file: path, ...verdict, ...(picture && { html: picture }) };
	printRows([row], json, () => textOf(verdict, picture));
	return exitCodeOf[verdict.verdict];
}

const exitCodeOf = {
	ok: exitCodes.ok,
	violation: exitCodes.found,
	unknown: exitCodes.unusable,
} as const;

function read(path: string): string {
	try {
		return readTextFile(path);
	} catch (error) {
		throw new UsageError(`${path} cannot be read: ${(error as Error).message}`);
	}
}

/** Whether the history has a header with its model. Only our own format has one. */
function hasHeader(text: string, format: FormatName | undefined): boolean {
	return (format ?? 'json') === 'json' && /"model"\s*:/.test(text.slice(0, HEADER_LENGTH));
}

/** Lists the models, one per line. */
export function models(): string {
	const entries = Object.entries(verifiable);
	const width = Math.max(...entries.map(([name]) => name.length));
	return entries.map(([name, { summary }]) => `  ${name.padEnd(width)}  ${summary}`).join('\n');
}

/** Writes the diagram of a violation. @returns The path of the page. */
function draw(path: string, explanation: Explanation, { html }: VerifyArguments): string {
	const out = html ?? `${DIRECTORY}/${basename(path, extname(path))}.html`;
	writeText(out, explanationPage(explanation));
	return shownPath(resolve(out));
}

function textOf(verdict: Verdict, picture: string | undefined): string {
	const [first = '', ...rest] = verdictText(verdict).trimEnd().split('\n');
	const colour = ({ ok: 'green', violation: 'red', unknown: 'yellow' } as const)[verdict.verdict];
	return [paint(colour, first), ...rest, ...(picture ? ['', `Picture: ${picture}`] : [])].join(
		'\n',
	);
}
