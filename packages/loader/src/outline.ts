import { exportedVariables } from './exported-variables.ts';
import { mask } from './mask.ts';

/** Offsets in the JavaScript of a module: the first character, and the one after the last. */
export type Range = readonly [start: number, end: number];

/** A name that a module exports and has from another module. */
export interface Reexport {
	readonly name: string;
	/** The name in the other module. */
	readonly original: string;
	readonly from: string;
	/** The entries of imports and exports that mention it. */
	readonly entries: readonly Range[];
}

/** The exports of a module, and what else the loader must know about it. */
export interface Outline {
	/** The names of the values that it declares and exports. */
	readonly values: readonly string[];
	/** The names of its types. */
	readonly types: readonly string[];
	readonly reexports: readonly Reexport[];
	/** The specifiers of `export * from`. */
	readonly stars: readonly string[];
	/**
	 * Whether an import or export may be of a type without saying so. In doubt it is `true`, which only costs time.
	 */
	readonly mayLinkTypes: boolean;
	/** The number of its import statements, empty re-exports, imported names and exported names. */
	readonly linkCount: number;
	/** The variables of CommonJS that it uses and does not declare. */
	readonly commonJsNames: readonly string[];
	/** Whether it has no `import` or `export` statement, and uses what CommonJS has instead. */
	readonly isCommonJs: boolean;
}

/** `original as name` in a list, a default or namespace import, or `export default name`. */
interface Entry {
	readonly name: string;
	readonly original: string;
	readonly range: Range;
	/** Absent in `export { name }`. */
	readonly from: string | undefined;
}

const NAME = String.raw`[\p{ID_Continue}$]+`;
const pattern = (source: string): RegExp => new RegExp(source.replaceAll('NAME', NAME), 'gdu');

const IMPORT = pattern(String.raw`\bimport\b([\p{ID_Continue}$\s{},*]+?)\bfrom\s*"( *)"`);
const EXPORT_LIST = pattern(String.raw`\bexport\s*(\{[^}]*\})(?:\s*from\s*"( *)")?`);
const EMPTY_REEXPORT = pattern(String.raw`\bexport\s*\{\s*\}\s*from\b`);
const EXPORT_STAR = pattern(String.raw`\bexport\s*\*\s*from\s*"( *)"`);
const ENTRY = pattern(String.raw`(NAME|\*)(?:\s*\bas\s+(NAME))?\s*,?`);
const FUNCTION_OR_CLASS = String.raw`(?:async\s+)?(?:function\b(?:\s*\*)?|class\b)`;
const DECLARED = pattern(
	String.raw`\b(?:${FUNCTION_OR_CLASS}|(?:const|let|var)\b)\s*(NAME|[{\[][^=]*)`,
);
const EXPORTED = pattern(
	String.raw`\bexport\s*(?:(default)\b|\*\s*as\s+(NAME)|${FUNCTION_OR_CLASS}\s*(NAME))`,
);
const EXPORTED_BY_DEFAULT = pattern(String.raw`\bexport\s+default\s+(NAME)(?=[^\S\n]*(?:[;\n]|$))`);
const TYPE = pattern(
	String.raw`\b(?:(default)\s+interface|(?:interface|type|namespace)\s+(NAME)(?:\s+as\s+(NAME))?|export\s+type\s*(\{[^}]*))`,
);
/** A name that is no property, as in `a.name`. The lookahead keeps it from looking back at each of many spaces. */
const VARIABLE = pattern(String.raw`(?=\S)(?<![\p{ID_Continue}$#]|[^.]\.\s*)(NAME)`);
/** A name, with what makes it a value or a namespace even in a type: `typeof a`, `z.infer`. */
const MENTION = pattern(String.raw`(?:typeof\s+)?NAME\.?`);

/**
 * @param code The JavaScript of a module.
 * @param source Its TypeScript.
 */
export function outlineOf(code: string, source: string): Outline {
	const masked = mask(code);
	const imports = entriesOf(IMPORT, masked, code);
	const listed = [...entriesOf(EXPORT_LIST, masked, code), ...defaultEntriesOf(masked)];
	const reexports = listed.flatMap((entry) => reexportOf(entry, imports) ?? []);
	const own = listed.filter(({ name }) => !reexports.some((one) => one.name === name));
	const types = namesIn(mask(source), TYPE);
	const declared = new Set(namesIn(masked, DECLARED));
	const used = variablesIn(masked, source);
	const erased = erasedNames(code, source);
	// Only the transform knows the scopes, so a name that may have two meanings counts as a type.
	const mayBeType = ({ name }: Entry): boolean =>
		!used.has(name) || erased.has(name) || declared.has(name);
	const clauses = [...masked.matchAll(IMPORT)].map(([, clause = '']) => clause);
	const importsType = imports.some(mayBeType) || clauses.some((clause) => !/\w/.test(clause));
	const emptyLists = masked.match(EMPTY_REEXPORT)?.length ?? 0;
	const exportsType = emptyLists > 0 || own.some(({ original }) => types.includes(original));
	const exported = new Set([
		...namesIn(masked, EXPORTED),
		...exportedVariables(masked),
		...own.map(({ name }) => name),
	]);
	const values = [...exported].filter((name) => !reexports.some((one) => one.name === name));
	const isFree = (name: string): boolean =>
		used.has(name) &&
		!declared.has(name) &&
		!imports.some((one) => one.name === name) &&
		!masked.includes(`typeof ${name}`);
	return {
		values,
		types,
		reexports,
		stars: [...masked.matchAll(EXPORT_STAR)].map((found) => textOf(found, 1, code) ?? ''),
		mayLinkTypes: importsType || exportsType,
		linkCount: clauses.length + emptyLists + imports.length + values.length + reexports.length,
		commonJsNames: ['__dirname', '__filename', 'require'].filter(isFree),
		isCommonJs:
			!used.has('export') &&
			!/\bimport\b(?!\s*\()/.test(masked) &&
			['require', 'module', 'exports'].some(isFree),
	};
}

function entriesOf(statement: RegExp, masked: string, code: string): readonly Entry[] {
	return [...masked.matchAll(statement)].flatMap((found) => {
		const [, clause = ''] = found;
		const [offset = 0] = found.indices?.[1] ?? [];
		return [...clause.matchAll(ENTRY)].map(({ 0: text, 1: first = '', 2: alias, index }) => ({
			name: alias ?? first,
			original: first === '*' || clause.lastIndexOf('{', index) !== -1 ? first : 'default',
			range: [offset + index, offset + index + text.length],
			from: textOf(found, 2, code),
		}));
	});
}

function defaultEntriesOf(masked: string): readonly Entry[] {
	return [...masked.matchAll(EXPORTED_BY_DEFAULT)].map(({ 0: text, 1: original = '', index }) => ({
		name: 'default',
		original,
		range: [index, index + text.length],
		from: undefined,
	}));
}

function reexportOf(entry: Entry, imports: readonly Entry[]): Reexport | undefined {
	const { name, original, from, range } = entry;
	if (from !== undefined) return { name, original, from, entries: [range] };
	const imported = imports.find((one) => one.name === original && one.original !== '*');
	if (imported?.from === undefined) return undefined;
	const entries = [range, imported.range];
	return { name, original: imported.original, from: imported.from, entries };
}

/** Returns the names that occur in types: the source mentions them more often than the code. */
function erasedNames(code: string, source: string): ReadonlySet<string> {
	const mentionsIn = (text: string) => Map.groupBy(text.match(MENTION) ?? [], (name) => name);
	const [before, after] = [mentionsIn(source), mentionsIn(code)];
	return new Set(
		before.keys().filter((name) => before.get(name)?.length !== after.get(name)?.length),
	);
}

/** Returns the names that the code uses or declares. Keys and fields, as in `{ name: 1 }`, do not count. */
function variablesIn(masked: string, source: string): ReadonlySet<string> {
	const body = masked.replaceAll(IMPORT, (statement) => ' '.repeat(statement.length));
	// Without its type, a field looks like a variable. Stripping keeps positions, so the source shows the difference.
	const text = source.length === masked.length ? source : masked;
	const isKey = (start: number, end: number): boolean =>
		/^[?!]?:/.test(text.slice(end, end + 2)) && !/\? ?$/.test(body.slice(start - 2, start));
	const found = body
		.matchAll(VARIABLE)
		.filter(({ 0: name, index }) => !isKey(index, index + name.length));
	return new Set(found.map(([name]) => name));
}

/** Returns the names in all groups of all matches. */
function namesIn(text: string, search: RegExp): readonly string[] {
	const groups = [...text.matchAll(search)].flatMap((found) => found.slice(1));
	return groups.join(' ').match(pattern('NAME')) ?? [];
}

/** Returns the unmasked text of a group. */
function textOf(found: RegExpExecArray, group: number, code: string): string | undefined {
	const range = found.indices?.[group];
	return range && code.slice(...range);
}
