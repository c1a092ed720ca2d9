import type { SqlArray, SqlValue } from '../../host/database.ts';
import { textOfDate } from '../rows/postgres-times.ts';
import type { ParameterValue } from './sql.ts';

/** JSON cannot contain symbols, so received data can never pass for an array parameter. */
const brand: unique symbol = Symbol.for('flotilla.sql-array');

/** Converts the values that only PostgreSQL takes. The server infers the type of each from its statement. */
export function postgresParameters(values: readonly ParameterValue[]): readonly SqlValue[] {
	return values.some(needsConversion) ? values.map(convert) : (values as readonly SqlValue[]);
}

export function isSqlArray(value: object): value is SqlArray {
	return brand in value;
}

function needsConversion(value: ParameterValue): boolean {
	if (typeof value !== 'object') return typeof value === 'bigint';
	return value instanceof Date || Array.isArray(value);
}

/** An invalid `Date` becomes NaN, which fails the statement. */
function convert(value: ParameterValue | undefined): SqlValue {
	if (typeof value === 'bigint') return String(value);
	if (typeof value !== 'object') return value ?? null;
	if (value instanceof Date) return Number.isNaN(value.getTime()) ? Number.NaN : textOfDate(value);
	if (!Array.isArray(value)) return value as SqlValue;
	const branded = { [brand]: true, array: [...value].map(convert) };
	return branded;
}
