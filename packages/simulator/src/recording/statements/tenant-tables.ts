import type { SqlRow } from 'flotilla/engine';
import { namesIn, parsedSql } from '../../database/parsed-sql.ts';
import { memoized } from '../../kernel/collections.ts';
import type { Recording } from '../recording.ts';
import type { RecordedStatement } from '../records.ts';
import { bindingsOf } from './bindings.ts';
import { isKeyOf } from './identifiers.ts';
import { fieldKeyOf } from './known-table.ts';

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
export function tenantTablesOf({ transactions, traits }: Recording): TenantTable[] {
	const uses = new Map<string, { name: string; statements: RecordedStatement[] }>();
	for (const { database, statements } of transactions) {
		for (const one of statements) {
			if (one.shape.isPlatform || tenantOf(one) === undefined) continue;
			for (const name of one.shape.tables)
				uses
					.getOrInsertComputed(`${database} ${name}`, () => ({ name, statements: [] }))
					.statements.push(one);
		}
	}
	return [...uses].flatMap(([key, { name, statements }]) => {
		const table = new TenantTable(name, statements);
		const storesTenant =
			traits.declarationOf(key)?.hasDefaultOfSession || table.inserts.every(namesTenant);
		return table.inserts.length > 0 && storesTenant ? table : [];
	});
}

/** Traces the rows of a table back to their inserts, by the columns that no statement changes. */
export class TenantTable {
	readonly name: string;
	/** All statements of tenants that name the table. */
	readonly statements: readonly RecordedStatement[];
	readonly inserts: readonly RecordedStatement[];
	readonly #assigned: ReadonlySet<string>;
	/** The columns that inserts name or return. */
	readonly #inserted = new Set<string>();
	readonly #insertsByValue = new Map<unknown, RecordedStatement[]>();

	constructor(name: string, statements: readonly RecordedStatement[]) {
		const writes = statements.filter(({ shape }) => shape.target === name);
		this.name = name;
		this.statements = statements;
		this.inserts = writes.filter(({ shape }) => shape.verb === 'insert');
		this.#assigned = new Set(writes.flatMap(({ shape }) => shape.assigned).map(fieldKeyOf));
		for (const insert of this.inserts.filter(({ changes }) => changes !== 0)) {
			for (const { column, value } of insertedCellsOf(insert)) {
				this.#inserted.add(fieldKeyOf(column));
				this.#insertsByValue.getOrInsertComputed(value, () => []).push(insert);
			}
		}
	}

	/** Returns an insert of another tenant that has the keys of a statement, and those of one of its rows. */
	insertOfOther(recorded: RecordedStatement, row: SqlRow = {}): RecordedStatement | undefined {
		const keys = this.#keysOf(recorded, row);
		const [rarest = []] = keys
			.map((cells) => cells.map(({ value }) => this.#insertsByValue.get(value) ?? []))
			.toSorted((left, right) => countOf(left) - countOf(right));
		return rarest
			.flat()
			.find(
				(insert) =>
					tenantOf(insert) !== tenantOf(recorded) &&
					isCommittedBy(insert, recorded) &&
					keys.every((cells) => cells.some((key) => hasInserted(insert, key))),
			);
	}

	/** Counts the rows that the statement's own tenant may have inserted with those keys. Too many rather than too few. */
	ownRows(recorded: RecordedStatement, row: SqlRow = {}): number {
		const keys = this.#keysOf(recorded, row);
		const mayHave = (insert: RecordedStatement, key: Cell): boolean =>
			hasInserted(insert, key) || leavesOut(insert, key);
		return this.inserts
			.filter((insert) => tenantOf(insert) === tenantOf(recorded))
			.filter((insert) => keys.every((cells) => cells.some((key) => mayHave(insert, key))))
			.reduce((sum, { changes = 1 }) => sum + changes, 0);
	}

	/** The cells that identify rows, by column: `in` has several values for one. */
	#keysOf(recorded: RecordedStatement, row: SqlRow): readonly (readonly Cell[])[] {
		// A number in the result of a join may be the id of another table.
		const returned = cellsOf(row).filter(
			({ value }) => recorded.shape.tables.length === 1 || typeof value !== 'number',
		);
		const keys = [...conditionOf(recorded, this.name), ...returned].filter(({ column, value }) => {
			const name = fieldKeyOf(column);
			if (column === '' || this.#assigned.has(name) || value === tenantOf(recorded)) return false;
			if (typeof value === 'number') return isKeyOf(recorded, column) && this.#inserted.has(name);
			const mayBeInserted =
				this.#inserted.has(name) || (this.#inserted.has('') && isKeyOf(recorded, column));
			return typeof value === 'string' && mayBeInserted;
		});
		return [...Map.groupBy(keys, ({ column }) => fieldKeyOf(column)).values()];
	}
}

function countOf(lists: readonly (readonly unknown[])[]): number {
	return lists.reduce((sum, { length }) => sum + length, 0);
}

/** The parameters that all rows of a statement have in a table. With a subquery, they may be those of other rows. */
function conditionOf({ statement, shape }: RecordedStatement, table: string): readonly Cell[] {
	if (shape.compared.has('or') || shape.compared.has('select')) return [];
	const names = namesIn(parsedSql(statement.strings).tokens).filter((name) => name !== 'as');
	// An alias follows the name of its table.
	const isOfTable = (qualifier: string | undefined): boolean =>
		qualifier === table || names.some((name, at) => name === qualifier && names[at - 1] === table);
	return bindingsOf(statement).filter(
		({ role, qualifier }) =>
			role === 'selecting' && (shape.tables.length === 1 || isOfTable(qualifier?.toLowerCase())),
	);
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

/** Whether a column gets a literal or its default, which may be any value. */
function leavesOut(insert: RecordedStatement, key: Cell): boolean {
	return insertedCellsOf(insert).every(
		({ column }) => column !== '' && fieldKeyOf(column) !== fieldKeyOf(key.column),
	);
}

/** Whether a statement can have met the row of an insert. */
function isCommittedBy({ transaction }: RecordedStatement, other: RecordedStatement): boolean {
	return (transaction.committedMs ?? Infinity) <= (other.ranMs ?? other.atMs);
}
