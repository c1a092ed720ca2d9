import type { RecordedStatement } from './records.ts';

const LENGTH_MAX = 200;

/** Larger numbers are times. */
const QUANTITY_MAX = 1e9;

/** Whether a value is a number that counts or measures something. */
export function isQuantity(value: unknown): value is number {
	return typeof value === 'number' && Math.abs(value) < QUANTITY_MAX;
}

/** Returns the strings in a value, which may name rows. Numbers are too often equal by chance, unless they are ids. */
export function identifiersIn(value: unknown, name = ''): readonly string[] {
	if (typeof value === 'number') return /(?:^id|_id|Id)$/.test(name) ? [`#${value}`] : [];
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
	const { strings, values } = statement;
	return values.flatMap((value, index) =>
		identifiersIn(value, /(\w+)"? ?= ?$/.exec(strings[index] ?? '')?.[1]),
	);
}

/** The identifiers in the parameters and in the result of a statement. */
export function identifiersOf(recorded: RecordedStatement): readonly string[] {
	return [...parametersOf(recorded), ...identifiersIn(recorded.rows)];
}

/** Whether two statements probably concern the same rows: those of one table, by common parameters. */
export function concernSameRows(narrower: RecordedStatement, other: RecordedStatement): boolean {
	if (!other.shape.tables.some((table) => narrower.shape.tables.includes(table))) return false;
	const [keys, known] = [keysOf(narrower), identifiersOf(other)];
	return keys.every((key) => known.includes(key));
}

/** The identifiers by which a statement selects rows. For an insert, all of them; an upsert usually begins with its key. */
function keysOf(recorded: RecordedStatement): readonly string[] {
	const { strings, values, isRaw } = recorded.statement;
	const [, conflict] = / on conflict ?\((.*?)\) do update/.exec(recorded.shape.text) ?? [];
	if (conflict !== undefined) return parametersOf(recorded).slice(0, conflict.split(',').length);
	const first = strings.findIndex((text) => /\bwhere\b/i.test(text));
	if (isRaw || first < 0) return parametersOf(recorded);
	return parametersOf({
		statement: { strings: strings.slice(first), values: values.slice(first) },
	});
}
