import { identifier, list, type Sql, sql } from '../database/statements/sql.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { SqlRow, SqlSession } from '../host/database.ts';

/** The position of an item in a list. It must be unique, and must not change while the item exists. */
export type SortKey = readonly (string | number)[];

/** Consecutive items of a list, with their sort keys. Only a `Pager` creates one. */
export interface Listing<Item> {
	readonly '~flotilla': 'listing';
	readonly entries: readonly { readonly key: SortKey; readonly item: Item }[];
}

/** The page that a query must return. Pages are found by sort key, so changes between two pages skip and repeat nothing. */
export class Pager {
	/** The sort key of the last item of the previous page; `undefined` for the first page. */
	readonly after: SortKey | undefined;
	/** How many items to read: one more than fit the page, to detect a further page. */
	readonly count: number;

	constructor(after: SortKey | undefined, limit: number) {
		this.after = after;
		this.count = limit + 1;
	}

	/**
	 * Reads the page from a table.
	 *
	 * @param query.from A `select` without `order by` and `limit`.
	 * @param query.orderBy Its columns that form the sort key, ascending: text or whole numbers, never null. To sort
	 *   descending, select a negated number.
	 * @example
	 * page.select(session, { from: sql`select id, text from notes`, orderBy: ['id'] }, toNote);
	 */
	async select<Item>(
		session: SqlSession,
		{ from, orderBy }: { readonly from: Sql; readonly orderBy: readonly [string, ...string[]] },
		toItem: (row: SqlRow) => Item,
	): Promise<Listing<Item>> {
		const { after, count } = this;
		if (after !== undefined && after.length !== orderBy.length) throw invalidCursor();
		// No column holds such a string, and PostgreSQL rejects it as a parameter.
		if (after?.some((part) => String(part).includes('\0'))) throw invalidCursor();
		const columns = orderBy.map(identifier).reduce((left, right) => sql`${left}, ${right}`);
		const where = after === undefined ? sql`` : sql`where (${columns}) > (${list(after)})`;
		const { rows } = await session.query(sql`
			select * from (${from}) as listed ${where} order by ${columns} limit ${count}`);
		const entries = rows.map((row) => ({ key: keyOfRow(row, orderBy), item: toItem(row) }));
		return { '~flotilla': 'listing', entries };
	}

	/** Cuts the page from a complete list in any order. For lists that fit in memory. */
	slice<Item>(all: readonly Item[], keyOf: (item: Item) => SortKey): Listing<Item> {
		const { after } = this;
		const rest = all
			.filter((item) => after === undefined || compareKeys(keyOf(item), after) > 0)
			.toSorted((left, right) => compareKeys(keyOf(left), keyOf(right)));
		return this.of(rest, keyOf);
	}

	/** Makes the page from items that you have read yourself: in order, following `after`, and at least `count` unless the list ends. */
	of<Item>(items: readonly Item[], keyOf: (item: Item) => SortKey): Listing<Item> {
		const entries = items.slice(0, this.count).map((item) => ({ key: keyOf(item), item }));
		return { '~flotilla': 'listing', entries };
	}
}

function keyOfRow(row: SqlRow, columns: readonly string[]): SortKey {
	return columns.map((column) => {
		const value = row[column];
		if (typeof value === 'string' || typeof value === 'number') return value;
		throw new TypeError(`The column '${column}' of 'orderBy' must hold text or a whole number.`);
	});
}

export function compareKeys(left: SortKey, right: SortKey): number {
	for (const [index, value] of left.entries()) {
		const other = right[index];
		if (other === undefined) return 1;
		if (value !== other) return value < other ? -1 : 1;
	}
	return left.length - right.length;
}

export function invalidCursor(): FlotillaError {
	return new FlotillaError('FLOTILLA_INPUT_INVALID', "'cursor' is not a cursor of this list.");
}
