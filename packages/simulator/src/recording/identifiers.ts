import { memoized } from '../kernel/collections.ts';
import { type Binding, bindingsOf } from './bindings.ts';
import type { RecordedStatement } from './records.ts';
import { mentions } from './sql-shape.ts';
import { isState, isStateColumn } from './values.ts';

const LENGTH_MAX = 200;

/** Whether the name of a column or a field suggests that it identifies something. */
export function isKeyColumn(name: string): boolean {
	return /(?:^|_)(?:id|key|code|number|name|sku|ref)$|(?:Id|Key|Code|Number|Ref)$/.test(name);
}

/** Returns the strings in a value, which may name rows. Numbers are too often equal by chance, unless they are ids. */
export function identifiersIn(value: unknown, name = ''): readonly string[] {
	if (typeof value === 'number') return isKeyColumn(name) ? [String(value)] : [];
	if (typeof value === 'string') {
		if (/^[[{]/.test(value)) return value.match(/(?<=[:,[]")[^"\\]+(?="[,}\]])/g) ?? [];
		return value !== '' && value.length <= LENGTH_MAX ? [value] : [];
	}
	if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
	return Object.entries(value).flatMap(([key, member]) => identifiersIn(member, key));
}

/** The identifiers in the parameters of a statement. */
export const parametersOf: (recorded: Pick<RecordedStatement, 'statement'>) => readonly string[] =
	memoized(({ statement }) => bindingsOf(statement).flatMap(identifiersOfBinding));

/** The identifiers in the parameters and in the result of a statement. */
export function identifiersOf(recorded: RecordedStatement): readonly string[] {
	return [...parametersOf(recorded), ...identifiersIn(recorded.rows)];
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
	isKey: (column: string) => boolean = isKeyColumn,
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

/** Beside a unique `id`, a column that only one of the statements names is a guard, such as the owner or a round. */
function selectSameId(one: RecordedStatement, other: RecordedStatement): boolean {
	const hasId = (recorded: RecordedStatement): boolean =>
		recorded.hasUniqueId &&
		columnKeysOf(recorded).filter(({ column }) => column === 'id').length === 1;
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
	const { assigned, condition, tables } = recorded.shape;
	const isPlainInsert = assigned.length === 0 && condition === '';
	if (isPlainInsert || tables.length > 1 || mentions(condition, 'or')) return [];
	return keysOf(recorded).filter(
		({ value, column }) =>
			['number', 'string'].includes(typeof value) &&
			column !== '' &&
			!assigned.includes(column.toLowerCase()),
	);
});

/** The parameters by which a statement selects rows. For a plain insert, all of them. */
const keysOf = memoized(({ statement, shape }: RecordedStatement): readonly Binding[] => {
	const bindings = bindingsOf(statement);
	const [, conflict] = / on conflict ?\((.*?)\) do update/.exec(shape.text) ?? [];
	if (conflict === undefined) return shape.condition === '' ? bindings : conditionKeysIn(bindings);
	const keys = bindings.filter(
		({ role, column }) => role === 'inserted' && mentions(conflict, column.toLowerCase()),
	);
	if (keys.length > 0) return keys;
	// An upsert that does not name its columns usually begins with its key.
	return bindings
		.filter((one) => identifiersOfBinding(one).length > 0)
		.slice(0, conflict.split(',').length);
});

const keyIdentifiersOf = memoized((recorded: RecordedStatement) =>
	keysOf(recorded).flatMap(identifiersOfBinding),
);

/** A query library passes even a constant state as a parameter. Beside a key, that says nothing about which row is meant. */
function conditionKeysIn(bindings: readonly Binding[]): readonly Binding[] {
	const selecting = bindings.filter(({ role }) => role === 'selecting');
	const keys = selecting.filter(
		({ column, excludedFrom, value }) => !(isStateColumn(excludedFrom ?? column) && isState(value)),
	);
	return keys.some((key) => identifiersOfBinding(key).length > 0) ? keys : selecting;
}

function identifiersOfBinding({ value, column }: Binding): readonly string[] {
	return identifiersIn(value, column);
}
