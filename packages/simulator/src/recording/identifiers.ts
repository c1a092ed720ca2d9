import { type Binding, bindingsOf } from './bindings.ts';
import type { RecordedStatement } from './records.ts';

const LENGTH_MAX = 200;

/** Larger numbers are times. */
const QUANTITY_MAX = 1e9;

/** Whether a value is a number that counts or measures something. */
export function isQuantity(value: unknown): value is number {
	return typeof value === 'number' && Math.abs(value) < QUANTITY_MAX;
}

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
export function parametersOf({
	statement,
}: Pick<RecordedStatement, 'statement'>): readonly string[] {
	return bindingsOf(statement).flatMap(identifiersOfBinding);
}

/** The identifiers in the parameters and in the result of a statement. */
export function identifiersOf(recorded: RecordedStatement): readonly string[] {
	return [...parametersOf(recorded), ...identifiersIn(recorded.rows)];
}

/** Whether two statements probably concern the same rows: those of one table, by common parameters. */
export function concernSameRows(narrower: RecordedStatement, other: RecordedStatement): boolean {
	if (!other.shape.tables.some((table) => narrower.shape.tables.includes(table))) return false;
	const [keys, known] = [keysOf(narrower).flatMap(identifiersOfBinding), identifiersOf(other)];
	return keys.every((key) => known.includes(key)) && !differInNumber(narrower, other);
}

/** Whether two statements select by different numbers, such as those of seats, in a column that neither changes. */
function differInNumber(left: RecordedStatement, right: RecordedStatement): boolean {
	const changed = [...left.shape.assigned, ...right.shape.assigned];
	const numbersOf = (recorded: RecordedStatement) =>
		Map.groupBy(
			keysOf(recorded).filter(({ value, column }) => typeof value === 'number' && column !== ''),
			({ column }) => column.toLowerCase(),
		);
	const others = numbersOf(right);
	return [...numbersOf(left)].some(
		([column, own]) =>
			!changed.includes(column) &&
			others.get(column)?.every((other) => own.every(({ value }) => value !== other.value)),
	);
}

/** The parameters by which a statement selects rows. For a plain insert, all of them. */
function keysOf({ statement, shape }: RecordedStatement): readonly Binding[] {
	const bindings = bindingsOf(statement);
	const conflict = / on conflict ?\((.*?)\) do update/.exec(shape.text)?.[1]?.split(/, ?/);
	if (conflict === undefined)
		return shape.condition === '' ? bindings : bindings.filter(({ role }) => role === 'selecting');
	const inserted = bindings.filter(({ role }) => role === 'inserted');
	// An upsert that does not name its columns usually begins with its key.
	return inserted.length === 0
		? bindings.filter((one) => identifiersOfBinding(one).length > 0).slice(0, conflict.length)
		: inserted.filter(({ column }) => conflict.includes(column.toLowerCase()));
}

function identifiersOfBinding({ value, column }: Binding): readonly string[] {
	return identifiersIn(value, column);
}
