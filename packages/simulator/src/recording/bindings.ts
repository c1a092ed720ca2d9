import type { SqlStatement, SqlValue } from 'flotilla/engine';
import { memoized } from '../kernel/collections.ts';

/** The use of a parameter, as far as patterns find it. */
interface Use {
	/**
	 * - `inserted`: in the list after `values`.
	 * - `assigned`: elsewhere before the first `where`.
	 * - `selecting`: behind it.
	 */
	readonly role: 'inserted' | 'assigned' | 'selecting';
	/** The column that it is inserted into, or that stands before its `=` or `in`. Empty if that is unknown. */
	readonly column: string;
	/** The column that stands before its `<>`, `!=` or `not in`. */
	readonly excludedFrom?: string | undefined;
}

export interface Binding extends Use {
	readonly value: SqlValue;
}

const cachedUsesOf = memoized(usesOf);

/** Returns the parameters of a template with their uses. */
export function bindingsOf({ strings, values }: SqlStatement): readonly Binding[] {
	return cachedUsesOf(strings).map((use, index) => ({
		...use,
		value: values[index] as SqlValue,
	}));
}

/** Stands for a parameter. No SQL contains it. */
const MARK = '\0';

function usesOf(strings: readonly string[]): readonly Use[] {
	const parts = strings.map((text) =>
		text.replaceAll(/--.*|'[^']*'|"/g, '').replaceAll(/\s+/g, ' '),
	);
	const inserted = insertedColumns(parts.join(MARK));
	const firstCondition = parts.findIndex((text) => /\bwhere\b/i.test(text));
	const found: Use[] = [];
	for (const [index, before] of parts.slice(0, -1).entries()) {
		const [column, last] = [inserted[index], found.at(-1)];
		const role = firstCondition >= 0 && index >= firstCondition ? 'selecting' : 'assigned';
		if (column !== undefined) found.push({ role: 'inserted', column });
		else if (last !== undefined && before.trim() === ',') found.push(last);
		else found.push({ role, ...columnsBetween(before, parts[index + 1] ?? '') });
	}
	return found;
}

const EQUALS = /\b(?!not )(\w+)(?: ?= ?| in ?\( ?)(?:cast\()?$/i;
const DIFFERS = /(\w+)(?: ?(?:<>|!=) ?| not in ?\( ?)(?:cast\()?$/i;

/** Returns the column that equals a parameter, or differs from it. A parameter that is only an operand has none. */
function columnsBetween(before: string, after: string): Omit<Use, 'role'> {
	if (/^ ?[-+*/%|]/.test(after)) return { column: '' };
	return { column: EQUALS.exec(before)?.[1] ?? '', excludedFrom: DIFFERS.exec(before)?.[1] };
}

/** Returns the column of each parameter after `values`, if an insert names its columns. */
function insertedColumns(text: string): readonly string[] {
	const [, names, rows = ''] =
		/^ ?insert [^(]*\(([\w, ]+)\) ?values(.*?)(?: on conflict| returning |$)/i.exec(text) ?? [];
	const columns = names?.split(',').map((name) => name.trim()) ?? [];
	const found: string[] = [];
	let [depth, place] = [0, 0];
	for (const character of rows) {
		if ('(['.includes(character)) depth++;
		else if (')]'.includes(character)) depth--;
		else if (character === ',' && depth <= 1) place = depth === 0 ? 0 : place + 1;
		else if (character === MARK) found.push(columns[place] ?? '');
	}
	return found;
}
