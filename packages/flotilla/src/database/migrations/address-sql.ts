// Expressions for migrations that take the major version out of stored addresses, such as `orders@2/place`. Applied
// migrations are made from them, so they must not change.

import type { Dialect } from '../../host/database.ts';

/** The position of a text within a column, from 1; 0 if it is absent. */
export function positionSql(dialect: Dialect, column: string, text: string): string {
	return `${dialect === 'sqlite' ? 'instr' : 'strpos'}(${column}, '${text}')`;
}

/** The version of the first address in a column. */
export function versionSql(dialect: Dialect, column: string): string {
	const [at, slash] = ['@', '/'].map((text) => positionSql(dialect, column, text));
	return `cast(substr(${column}, ${at} + 1, ${slash} - ${at} - 1) as bigint)`;
}

/** Whether the first address in a column has a version above 1. */
export function isLaterSql(dialect: Dialect, column: string): string {
	const at = positionSql(dialect, column, '@');
	return `(${at} > 0 and substr(${column}, ${at}, 3) <> '@1/')`;
}

/** The column with its first address as `lastingAddress` spells it. */
export function lastingSql(dialect: Dialect, column: string): string {
	const [at, slash] = ['@', '/'].map((text) => positionSql(dialect, column, text));
	return `(substr(${column}, 1, ${at}) || '1' || substr(${column}, ${slash}))`;
}

/** The texts of a migration for both dialects. */
export function inEachDialect(textOf: (dialect: Dialect) => string): Record<Dialect, string> {
	return { sqlite: textOf('sqlite'), postgres: textOf('postgres') };
}
