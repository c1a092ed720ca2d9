import type { SqlRow } from 'flotilla/engine';
import { getOrAdd, memoized } from '../kernel/collections.ts';
import { bindingsOf } from './bindings.ts';
import { isKeyColumn } from './identifiers.ts';
import type { RecordedStatement, RecordedTransaction } from './records.ts';
import { mentions } from './sql-shape.ts';
import { fieldKeyOf } from './used-columns.ts';

interface Cell {
	/** Empty if it is unknown. */
	readonly column: string;
	readonly value: unknown;
}

/** The tenant of the caller on whose behalf a statement runs. */
export function tenantOf({ transaction }: RecordedStatement): string | undefined {
	return transaction.run?.principal?.tenant;
}

/** Whether the tenant of the caller is among the parameters of a statement. */
export function namesTenant(recorded: RecordedStatement): boolean {
	return recorded.original.values.includes(tenantOf(recorded) as string);
}

/** Finds the tables of an app in which every insert of a tenant has stored that tenant. */
export function tenantTablesOf(transactions: readonly RecordedTransaction[]): TenantTable[] {
	const uses = new Map<string, { name: string; statements: RecordedStatement[] }>();
	for (const { service, statements } of transactions) {
		for (const one of statements) {
			if (one.shape.isPlatform || tenantOf(one) === undefined) continue;
			for (const name of one.shape.tables)
				getOrAdd(uses, `${service} ${name}`, () => ({ name, statements: [] })).statements.push(one);
		}
	}
	return [...uses.values()]
		.map(({ name, statements }) => new TenantTable(name, statements))
		.filter(({ inserts }) => inserts.length > 0 && inserts.every(namesTenant));
}

/** Traces the rows of a table back to their inserts, by the keys that no statement changes. */
export class TenantTable {
	readonly name: string;
	/** All statements of tenants that name the table. */
	readonly statements: readonly RecordedStatement[];
	readonly inserts: readonly RecordedStatement[];
	readonly #assigned: ReadonlySet<string>;

	constructor(name: string, statements: readonly RecordedStatement[]) {
		const writes = statements.filter(({ shape }) => shape.target === name);
		this.name = name;
		this.statements = statements;
		this.inserts = writes.filter(({ shape }) => shape.verb === 'insert');
		this.#assigned = new Set(writes.flatMap(({ shape }) => shape.assigned).map(fieldKeyOf));
	}

	/** The inserts that have the keys of a statement, and those of one of its rows. None if there is no key. */
	insertsOf(
		recorded: RecordedStatement,
		row: SqlRow = {},
	): Readonly<Record<'own' | 'others', readonly RecordedStatement[]>> {
		const keys = [...conditionOf(recorded), ...cellsOf(row)].filter(
			({ column, value }) =>
				value !== null && isKeyColumn(column) && !this.#assigned.has(fieldKeyOf(column)),
		);
		// `in` has several values for one column.
		const columns = [...Map.groupBy(keys, ({ column }) => fieldKeyOf(column)).values()];
		const found = this.inserts.filter(
			(insert) =>
				columns.length > 0 &&
				insert.changes !== 0 &&
				columns.every((alternatives) => alternatives.some((key) => hasInserted(insert, key))),
		);
		const isOwn = (insert: RecordedStatement): boolean => tenantOf(insert) === tenantOf(recorded);
		return {
			own: found.filter(isOwn),
			others: found.filter((one) => !isOwn(one) && isCommittedBy(one, recorded)),
		};
	}
}

function conditionOf({ statement, shape }: RecordedStatement): readonly Cell[] {
	if (mentions(shape.condition, 'or')) return [];
	return bindingsOf(statement).filter(({ role }) => role === 'selecting');
}

function cellsOf(row: SqlRow): readonly Cell[] {
	return Object.entries(row).map(([column, value]) => ({ column, value }));
}

/** A serial id is only in the result. */
const insertedCellsOf = memoized(({ statement, rows = [] }: RecordedStatement): readonly Cell[] => [
	...bindingsOf(statement),
	...rows.flatMap(cellsOf),
]);

/** Unlike a number, a string says enough without its column. */
function hasInserted(insert: RecordedStatement, key: Cell): boolean {
	return insertedCellsOf(insert).some(
		({ column, value }) =>
			value === key.value &&
			(column === '' ? typeof value === 'string' : fieldKeyOf(column) === fieldKeyOf(key.column)),
	);
}

/** Whether a statement can have met the row of an insert. */
function isCommittedBy({ transaction }: RecordedStatement, other: RecordedStatement): boolean {
	return (transaction.committedMs ?? Infinity) <= (other.ranMs ?? other.atMs);
}
