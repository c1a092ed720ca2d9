import { isAbsolute, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { placeOfSyntaxError } from './engine-syntax.ts';
import { readText } from './files.ts';
import { PLACE, type Place } from './placed-error.ts';
import { isSource } from './sources.ts';

/** Remedies by the name and message of the error, and the line below them. The first match counts. */
const REMEDIES: readonly (readonly [problem: RegExp, remedy: string])[] = [
	[
		/is a declaration file/,
		'Write `import type`, `export type` or `export type *`, or build the missing JavaScript.',
	],
	[/in 'paths' of tsconfig/, 'Correct the import or the alias, or create or build the file.'],
	[/Cannot find package/, "Install the package, or add the name to 'paths' in tsconfig.json."],
	[/Cannot find module|Directory import/, 'Correct the import, or create or build the file.'],
	[
		/does not provide an export named/,
		'Correct the name. If it is a type, write `import type` or `export type`.',
	],
	[/is not valid UTF-8/, 'Save it with that encoding, not as UTF-16 or Windows-1252.'],
	[/is not valid JSON|in JSON at|end of JSON/, 'Correct the JSON.'],
	[
		/Invalid or unexpected token\n.*@\w/,
		'Decorators are not supported: call the function instead, or compile the module first.',
	],
	[
		/^SyntaxError.*\n.*\baccessor\s+[#\w$]/,
		'`accessor` fields are not supported: write a plain field, or a getter and a setter.',
	],
	[
		/Unknown file extension "\.jsx"/,
		'.jsx is not supported: name the file .tsx, or compile it first.',
	],
	[/Unknown file extension/, 'Only TypeScript, JavaScript and JSON can be imported.'],
	[
		/is not defined in ES module scope|(?:module|exports) is not defined\n/,
		'This is an ES module: use `import` and `export`.',
	],
	[
		/import statement outside a module|Unexpected token 'export'/,
		'Node takes the file for CommonJS: name it .mjs or .ts, or set "type": "module" in package.json.',
	],
	[/before initialization/, 'If modules import each other, move what both need into a third one.'],
	[
		// Unlike a class or a constant, an enum is `undefined` until its module has run.
		/Cannot read properties of undefined \(reading '(\w+)'\)\n.*(?<!\.)\b[A-Z]\w*\.\1\b/,
		'Define the value before it is read. If modules import each other, move what both need into a third one.',
	],
	[
		/`await` .* never settles/,
		'Look for a promise that nothing resolves, or an `await import()` in an import cycle.',
	],
];

const FRAME = /^\s+at (?:.*? \()?(?:async )?(file:\S+?|\/.+?|[A-Z]:\\.+?):(\d+):\d+\)?$/gm;

/** A frame of a function that throws syntax errors about data. */
const OF_BUILTIN = /^\s+at (?:JSON\.parse|BigInt|(?:new )?RegExp) \(/m;

/** Node's codes for an import that leads to no module. */
const LOAD_CODE =
	/^ERR_(?:MODULE_NOT_FOUND|UNSUPPORTED_DIR_IMPORT|UNKNOWN_FILE_EXTENSION|PACKAGE_\w+)$/;

/** How many of the user's calls an explanation names. */
const PLACES_MAX = 3;

/** How much of a line an explanation quotes. */
const QUOTE_LENGTH_MAX = 160;

/**
 * Says why an import has failed, without a stack: the place as `file:line`, the error, the line, and what to do.
 *
 * @param options.quote Whether to quote the line, or the properties of a thrown object. Default: `true`.
 */
export function explainLoadFailure(
	error: unknown,
	{ quote = true }: { quote?: boolean } = {},
): string {
	if (!(error instanceof Error)) {
		return `${textOf(error, quote)} was thrown. Throw an Error to see where.`;
	}
	const problem = `${error.name}: ${textOf(error.message, quote).trim()}`.replace(
		/ imported from .*|\.$/g,
		'',
	);
	const inSource = placeInSource(error);
	const [place, ...callers] = findPlaces(error, inSource);
	const line = place === undefined ? '' : textAt(place);
	const [, known] = REMEDIES.find(([one]) => one.test(`${problem}\n${line}`)) ?? [];
	if (place === undefined) return `${problem}. ${known ?? ''}`.trim();
	const isOfSyntax = error.name === 'SyntaxError' && inSource !== undefined;
	const remedy =
		known ?? (isOfSyntax ? 'Correct the syntax.' : 'Importing the module must not throw.');
	const calls = callers.length === 0 ? '' : ` (called from ${callers.map(shown).join(', ')})`;
	const between = quote && line !== '' ? `\n    ${line.slice(0, QUOTE_LENGTH_MAX)}\n` : ' ';
	return `${shown(place)}${calls}: ${problem}.${between}${remedy}`;
}

/** `String` would run code of the value, and fails for an object without a prototype. */
function textOf(value: unknown, quote: boolean): string {
	if (typeof value === 'string') return value;
	const options = { depth: quote ? 0 : -1, customInspect: false, breakLength: Infinity };
	return inspect(value, options).slice(0, QUOTE_LENGTH_MAX);
}

/** Returns where an error arose in the user's modules, as `file:line`, the innermost call first. */
export function placesOf(error: Error): readonly string[] {
	return findPlaces(error, placeInSource(error)).map(shown);
}

/** Whether an error says that a module cannot be found, parsed or linked. An error that its code throws does not count. */
export function isLoadFailure(error: NodeJS.ErrnoException): boolean {
	return LOAD_CODE.test(error.code ?? '') || placeInSource(error) !== undefined;
}

function findPlaces({ stack = '' }: Error, inSource: Place | undefined): readonly Place[] {
	return inSource === undefined ? framesOf(stack) : [inSource];
}

/** Returns the place of a mistake in the text of a module, which is in no frame. */
function placeInSource(error: Error): Place | undefined {
	const { name, stack = '' } = error;
	const [, file, line] = PLACE.exec(stack) ?? [];
	if (file !== undefined) return { url: urlOf(file), line: Number(line) };
	return name === 'SyntaxError' && !OF_BUILTIN.test(stack) ? placeOfSyntaxError(error) : undefined;
}

/** Leaves out awaiting functions, which only wait for the import. */
function framesOf(stack: string): readonly Place[] {
	const places = [...stack.matchAll(FRAME)]
		.filter(([frame, file = '']) => isSource(urlOf(file)) && !frame.includes('at async '))
		.map(([, file = '', line]) => ({ url: urlOf(file), line: Number(line) }));
	return [...new Map(places.map((place) => [shown(place), place])).values()].slice(0, PLACES_MAX);
}

function urlOf(file: string): string {
	return isAbsolute(file) ? pathToFileURL(file).href : file;
}

function shown({ url, line }: Place): string {
	const path = fileURLToPath(url);
	const short = relative(process.cwd(), path);
	return `${short.length < path.length ? short : path}:${line}`;
}

function textAt({ url, line }: Place): string {
	return readText(url).split('\n')[line - 1]?.trim() ?? '';
}
