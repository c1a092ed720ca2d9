import { itemsAt } from 'flotilla/internal/sql';
import { namesIn, parsedSql } from '../../database/parsed-sql.ts';
import { memoized } from '../../kernel/collections.ts';
import type { RecordedStatement } from '../records.ts';
import { isState } from '../values.ts';
import { type Binding, bindingsOf } from './bindings.ts';

const LENGTH_MAX = 200;

/** Whether a column names rows in one of the tables of a statement. See `KnownTable.isKey`. */
export function isKeyOf({ shape }: Pick<RecordedStatement, 'shape'>, column: string): boolean {
	return shape.known.some((table) => table.isKey(column));
}

/**
 * Returns the strings in a value, which may name rows. Numbers are too often equal by chance, unless they are keys.
 *
 * @param isKey Takes the name of a column or a field.
 */
export function identifiersAmong(
	value: unknown,
	isKey: (name: string) => boolean,
	name = '',
): readonly string[] {
	if (typeof value === 'number') return isKey(name) ? [String(value)] : [];
	if (typeof value === 'string') {
		if (/^[[{]/.test(value)) return value.match(/(?<=[:,[]")[^"\\]+(?="[,}\]])/g) ?? [];
		return value !== '' && value.length <= LENGTH_MAX ? [value] : [];
	}
	if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
	return Object.entries(value).flatMap(([key, member]) => identifiersAmong(member, isKey, key));
}

/** The identifiers in the parameters of a statement. */
export const parametersOf: (recorded: RecordedStatement) => readonly string[] = memoized(
	(recorded) => identifiersOfBindings(recorded, bindingsOf(recorded.statement)),
);

/** The identifiers in the parameters and in the result of a statement. */
export function identifiersOf(recorded: RecordedStatement): readonly string[] {
	const returned = identifiersAmong(recorded.rows, (column) => isKeyOf(recorded, column));
	return [...parametersOf(recorded), ...returned];
}

/** Whether two statements probably concern the same rows: those of one table, by common parameters. */
export function concernSameRows(narrower: RecordedStatement, other: RecordedStatement): boolean {
	if (!other.shape.tables.some((table) => narrower.shape.tables.includes(table))) return false;
	if (selectSameId(narrower, other)) return true;
	const known = identifiersOf(other);
	return (
		keyIdentifiersOf(narrower).every((key) => known.includes(key)) &&
		agreeInColumns(narrower, other)
	);
}

/**
 * Whether two statements certainly concern different rows, because they select other values of one key.
 *
 * @param isKey Takes the name of a column.
 */
export function concernOtherRows(
	one: RecordedStatement,
	other: RecordedStatement,
	isKey: (column: string) => boolean = (column) => isKeyOf(one, column),
): boolean {
	const [left = [], right = []] = [one, other].map((recorded) =>
		(recorded.shape.verb === 'insert' ? keysOf(recorded) : columnKeysOf(recorded)).filter(
			({ column }) => isKey(column) || (column === '' && one.shape === other.shape),
		),
	);
	return [...Map.groupBy(left, ({ column }) => column)].some(([column, own]) => {
		const others = right.filter((key) => key.column === column).map(({ value }) => String(value));
		return others.length > 0 && !own.some(({ value }) => others.includes(String(value)));
	});
}

/** The first query of a write's transaction for its rows. A check that is wrong or missing is usually next to it. */
export function readBefore(write: RecordedStatement): RecordedStatement | undefined {
	return write.transaction.statements.find(
		(one) => one.order < write.order && one.shape.verb === 'select' && concernSameRows(write, one),
	);
}

/** Whether the parameters of a statement say anything about its rows. */
export function namesRows(recorded: RecordedStatement): boolean {
	return (
		parametersOf(recorded).length > 0 ||
		columnKeysOf(recorded).some(({ value }) => typeof value === 'number')
	);
}

/** Beside a primary key, a column that only one of the statements names is a guard, such as the owner or a round. */
function selectSameId(one: RecordedStatement, other: RecordedStatement): boolean {
	const hasId = (recorded: RecordedStatement): boolean =>
		columnKeysOf(recorded).filter(
			({ column }) => column.toLowerCase() === recorded.shape.known[0]?.uniqueKey,
		).length === 1;
	return hasId(one) && hasId(other) && !concernOtherRows(one, other, () => true);
}

/** Whether the other statement has the keys of the narrower one in the same columns. A value may be in another by chance. */
function agreeInColumns(narrower: RecordedStatement, other: RecordedStatement): boolean {
	const cells = [
		...bindingsOf(other.statement),
		...(other.rows ?? []).flatMap(Object.entries).map(([column, value]) => ({ column, value })),
	];
	const known = Map.groupBy(cells, ({ column }) => column);
	const keys = Map.groupBy(columnKeysOf(narrower), ({ column }) => column);
	return [...keys].every(([column, own]) => {
		if (other.shape.assigned.includes(column.toLowerCase())) return true;
		// An insert may not name its columns.
		const others = known.get(column) ?? (other.shape.verb === 'insert' ? known.get('') : undefined);
		// Unlike a number, a string says enough without its column.
		if (others === undefined) return own.every(({ value }) => typeof value !== 'number');
		const values = new Set(others.map(({ value }) => String(value)));
		return own.some(({ value }) => values.has(String(value)));
	});
}

/** The keys that all rows of a statement have in a known column. One that it changes, such as a version, names no row. */
const columnKeysOf = memoized((recorded: RecordedStatement): readonly Binding[] => {
	const { assigned, condition, compared, tables } = recorded.shape;
	const isPlainInsert = assigned.length === 0 && condition === '';
	if (isPlainInsert || tables.length > 1 || compared.has('or')) return [];
	return keysOf(recorded).filter(
		({ value, column }) =>
			['number', 'string'].includes(typeof value) &&
			column !== '' &&
			!assigned.includes(column.toLowerCase()),
	);
});

/** The parameters by which a statement selects rows. For a plain insert, all of them. */
const keysOf = memoized((recorded: RecordedStatement): readonly Binding[] => {
	const { statement, shape } = recorded;
	const bindings = bindingsOf(statement);
	const { onConflict, conflictKey } = parsedSql(statement.strings);
	if (onConflict !== 'update' || conflictKey.length === 0)
		return shape.condition === '' ? bindings : conditionKeysIn(recorded, bindings);
	const conflict = namesIn(conflictKey);
	const keys = bindings.filter(
		({ role, column }) => role === 'inserted' && conflict.includes(column.toLowerCase()),
	);
	if (keys.length > 0) return keys;
	// An upsert that does not name its columns usually begins with its key.
	return bindings
		.filter((one) => identifiersOfBindings(recorded, [one]).length > 0)
		.slice(0, itemsAt(conflictKey, 0).length);
});

const keyIdentifiersOf = memoized((recorded: RecordedStatement) =>
	identifiersOfBindings(recorded, keysOf(recorded)),
);

/** A query library passes even a constant state as a parameter. Beside a key, that says nothing about which row is meant. */
function conditionKeysIn(
	recorded: RecordedStatement,
	bindings: readonly Binding[],
): readonly Binding[] {
	const selecting = bindings.filter(({ role }) => role === 'selecting');
	const keys = selecting.filter(({ column, excludedFrom, value }) => {
		const name = excludedFrom ?? column;
		return name === '' || isKeyOf(recorded, name) || !isState(value);
	});
	return identifiersOfBindings(recorded, keys).length > 0 ? keys : selecting;
}

function identifiersOfBindings(
	recorded: RecordedStatement,
	bindings: readonly Binding[],
): readonly string[] {
	const isKey = (column: string): boolean => isKeyOf(recorded, column);
	return bindings.flatMap(({ value, column, place }) =>
		identifiersAmong(
			value,
			isKey,
			place === undefined ? column : recorded.shape.known[0]?.columns[place],
		),
	);
}
