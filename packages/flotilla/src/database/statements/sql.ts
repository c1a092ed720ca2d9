import type { SqlJson, SqlStatement, SqlValue } from '../../host/database.ts';
import { combinedStrings } from './sql-templates.ts';

/** A value for a statement. A `bigint`, a `Date` and an array need PostgreSQL. */
export type ParameterValue = SqlValue | bigint | Date | readonly ParameterValue[];

/** A parameter in `${}` of a statement: a value, or another piece of SQL. */
export type SqlParameter = ParameterValue | undefined | Sql;

/** JSON cannot contain symbols, so received data can never pass for a piece of SQL. */
const brand: unique symbol = Symbol.for('flotilla.sql');

/** A piece of SQL with its parameters: a whole statement or a part of one. */
export interface Sql extends SqlStatement {
	readonly [brand]: true;
}

class Piece implements Sql {
	readonly [brand] = true as const;
	readonly strings: readonly string[];
	readonly values: readonly SqlValue[];

	constructor(strings: readonly string[], values: readonly SqlValue[]) {
		this.strings = strings;
		this.values = values;
	}
}

/**
 * Makes a piece of SQL. Values become parameters, never text; other pieces are inserted.
 *
 * @example
 * const byName = query === undefined ? sql`` : sql`where lower(name) like ${`%${query}%`}`;
 * const rows = await t.all(Product)`select * from products ${byName} order by sku`;
 */
export function sql(strings: TemplateStringsArray, ...parameters: readonly SqlParameter[]): Sql {
	return sqlOf(strings, parameters as SqlParameter[]);
}

/** Like `sql`, for a tag that has its parameters in an array. The result may keep that array. */
export function sqlOf(strings: readonly string[], parameters: SqlParameter[]): Sql {
	let count = parameters.length;
	let pieces: (readonly string[] | undefined)[] | undefined;
	for (let index = 0; index < parameters.length; index++) {
		const parameter = parameters[index];
		if (isSql(parameter)) {
			pieces ??= new Array(parameters.length);
			pieces[index] = parameter.strings;
			count += parameter.values.length - 1;
		}
	}
	// A write to `parameters` in that loop makes V8 discard the optimized code of this function again and again.
	if (pieces === undefined) {
		const values = parameters.includes(undefined)
			? parameters.map((one) => one ?? null)
			: parameters;
		return new Piece(strings, values as SqlValue[]);
	}
	if (parameters.length === 1 && strings[0] === '' && strings[1] === '')
		return parameters[0] as Sql;
	const values = new Array<SqlValue>(count);
	for (let index = 0, at = 0; index < parameters.length; index++) {
		if (pieces[index] === undefined) values[at++] = (parameters[index] ?? null) as SqlValue;
		else for (const value of (parameters[index] as Sql).values) values[at++] = value;
	}
	return new Piece(combinedStrings(strings, pieces), values);
}

/**
 * Makes a list of parameters for `in (${list(values)})`. An empty list matches nothing, also after
 * `not in`.
 *
 * @param values At most 1_000.
 */
export function list(values: readonly ParameterValue[]): Sql {
	if (values.length > 1_000) throw new TypeError('a list of SQL parameters holds at most 1000');
	if (values.length === 0) return sql`null`;
	return new Piece(commasBetween(values), values as readonly SqlValue[]);
}

/** Joins one or more pieces with commas, such as the rows of an insert. Copies each parameter once. */
export function commaSeparated(pieces: readonly Sql[]): Sql {
	return sqlOf(commasBetween(pieces), [...pieces]);
}

function commasBetween(items: readonly unknown[]): readonly string[] {
	const strings = listStrings[items.length] ?? ['', ...items.slice(1).map(() => ', '), ''];
	listStrings[items.length] = strings;
	return strings;
}

/** Cached by length, because lists of the same length are the same piece. */
const listStrings: (readonly string[] | undefined)[] = [];

/**
 * Makes a piece of SQL that names a table or a column.
 *
 * @throws {TypeError} The name has other characters than small letters, digits and `_`.
 */
export function identifier(name: string): Sql {
	if (!/^[a-z_][a-z0-9_]*$/.test(name)) {
		throw new TypeError(`'${name}' cannot name a table or a column: use a-z, 0-9 and '_'.`);
	}
	return new Piece([`"${name}"`], []);
}

/**
 * Makes a parameter for a JSON column, like `JSON.stringify`.
 *
 * @throws {TypeError} The value contains NaN, an infinity, a `Map` or a `Set`, which JSON would lose.
 */
export function json(value: unknown): SqlJson {
	const text = JSON.stringify(value) ?? 'null';
	// Each of them leaves one of these behind.
	if (text.includes('null') || text.includes('{}')) JSON.stringify(value, rejectLost);
	return { json: text };
}

function rejectLost(key: string, value: unknown): unknown {
	const isCollection = value instanceof Map || value instanceof Set;
	if (!isCollection && (typeof value !== 'number' || Number.isFinite(value))) return value;
	throw new TypeError(`JSON cannot hold ${value}${key && `, at the key '${key}'`}.`);
}

function isSql(parameter: SqlParameter): parameter is Sql {
	return typeof parameter === 'object' && parameter !== null && brand in parameter;
}
