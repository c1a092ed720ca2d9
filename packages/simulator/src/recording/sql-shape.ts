import { memoized } from '../kernel/collections.ts';

/** The structure of a statement, as far as patterns find it. Only warnings and stories rely on it, never a verdict. */
export interface SqlShape {
	/** In lower case, without quotes around names, and with `?` for each parameter and string. A table of a projection is `PROJECTION_TABLE`. */
	readonly text: string;
	readonly verb: 'select' | 'insert' | 'update' | 'delete' | 'other';
	/** All tables that it names. */
	readonly tables: readonly string[];
	/** The table that it writes. */
	readonly target: string | undefined;
	/** The columns after `set`. */
	readonly assigned: readonly string[];
	/** Those of them that get a value computed from their old one, as in `n = n + 1`. */
	readonly incremented: readonly string[];
	/** The text from its first `where` on. */
	readonly condition: string;
	readonly isPlatform: boolean;
	/** Whether `tables` has those behind a view, whose columns its text does not show. */
	readonly hasView?: boolean;
}

export const shapeOf: (strings: readonly string[]) => SqlShape = memoized((strings) =>
	parse(normalized(strings.join('?'))),
);

/** Whether SQL has a name as a whole word. */
export function mentions(text: string, name: string): boolean {
	return text.includes(name) && text.split(/\W+/).includes(name);
}

/** Whether a column has the time of the last change of its row. Every write sets it, so no two writes conflict in it. */
export function isTimeOfChange(column: string): boolean {
	return /(?:updated|changed|modified)_?(?:at|on|ms|time|date|$)/.test(column);
}

function normalized(sql: string): string {
	return sql
		.replaceAll(/--.*|\/\*[\s\S]*?\*\/|'(?:[^']|'')*'/g, (found) =>
			found.startsWith("'") ? '?' : ' ',
		)
		.replaceAll(/"(?:only in read\(\): |projection:)(\w+)[.:](\w+)"/g, '$1_$2')
		.replaceAll(/\$\d+/g, '?')
		.replaceAll(/_v\d+_g\d+_/g, '_')
		.replaceAll('"', '')
		.replaceAll(/\s+/g, ' ')
		.trim()
		.toLowerCase()
		.replace(/^replace into /, 'insert or replace into ');
}

const NAME = String.raw`[\w\u0080-\uffff]+`;
const TABLE = String.raw`(?:${NAME}\.)*${NAME}`;
const WRITE = new RegExp(
	String.raw`(?<!\b(?:for|do|key) )\b(insert|update|delete)(?: or \w+)?(?: into| from| only)* (?:${NAME}\.)?(${NAME})`,
);
const SOURCES = new RegExp(
	String.raw`\b(?:from|join) ((?:${TABLE}(?: (?:as )?\w+)? ?, ?)*${TABLE})`,
	'g',
);
const SOURCE = new RegExp(`(${NAME})(?: |$)`);

function parse(text: string): SqlShape {
	const [, writing, target] = WRITE.exec(text) ?? [];
	const sources = [...text.matchAll(SOURCES)].flatMap(([, list = '']) =>
		list.split(/ ?, ?/).map((source) => SOURCE.exec(source)?.[1] ?? source),
	);
	const [, assignments = ''] = / set (.*?)(?: where | returning |$)/.exec(text) ?? [];
	const pairs = [...assignments.matchAll(/(?:^|, ?)(\w+) ?= ?(.*?)(?=, ?\w+ ?=|$)/g)];
	const isIncrement = ([, column = '', value = '']: RegExpExecArray): boolean =>
		mentions(value.replaceAll(/excluded\.\w+|\(select .*/g, ''), column);
	return {
		text,
		verb:
			(writing as SqlShape['verb']) ?? (/^\(*(?:select|with)\b/.test(text) ? 'select' : 'other'),
		tables: [...new Set(target === undefined ? sources : [target, ...sources])],
		target,
		assigned: pairs.map(([, column]) => column as string),
		incremented: pairs.filter(isIncrement).map(([, column]) => column as string),
		condition: / where .*?(?= returning |$)/.exec(text)?.[0] ?? '',
		isPlatform: /\bflotilla_/.test(text),
	};
}
