import { list, type Sql, sql } from '../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../host/database.ts';
import { type AdministeredQueue, changeQueue, readQueue } from './administered-queue.ts';
import type { BulkBatch, BulkItem, BulkRequest, BulkResult } from './bulk-contract.ts';
import type { Listing, Pager } from './page.ts';

/** A table whose rows operators change in bulk. `now` is the current time, as a piece of SQL. */
export interface BulkTable<Action extends string, Filter> {
	/** Selects `id` and `created_at_ms` of the rows that match the filter and allow the action. `id` must have a unique index. */
	matching(request: BulkRequest<Action, Filter>, now: Sql): Sql;
	/** Each returns the ids that it has changed. */
	readonly actions: Readonly<Record<Action, RowAction>>;
}

export type RowAction = (
	session: SqlSession,
	ids: readonly string[],
	now: Sql,
) => Promise<readonly string[]>;

/** Implements the query `select`. It sorts by id, so that a page can continue in that index. */
export function selectRows<Action extends string, Filter>(
	queue: AdministeredQueue,
	table: BulkTable<Action, Filter>,
	{ request, page }: { readonly request: BulkRequest<Action, Filter>; readonly page: Pager },
): Promise<Listing<BulkItem>> {
	return readQueue(queue, (session, now) =>
		page.select(session, { from: table.matching(request, now), orderBy: ['id'] }, toItem),
	);
}

/** Implements the command `apply`. It checks the filter again, in the transaction that changes the rows. */
export async function applyToRows<Action extends string, Filter>(
	queue: AdministeredQueue,
	table: BulkTable<Action, Filter>,
	batch: BulkBatch<Action, Filter>,
): Promise<BulkResult> {
	const { action, items } = batch;
	const isSelected = ({ id, createdAtMs }: BulkItem): boolean =>
		items.some((item) => item.id === id && (item.createdAtMs ?? createdAtMs) === createdAtMs);
	const changed = await changeQueue(queue, async (session, now) => {
		const { rows } = await session.query(sql`
			select * from (${table.matching(batch, now)}) as matching
			where id in (${list(items.map(({ id }) => id))})`);
		const ids = rows.map(toItem).flatMap((item) => (isSelected(item) ? item.id : []));
		return ids.length === 0 ? undefined : table.actions[action](session, ids, now);
	});
	return { changed: changed?.length ?? 0, stillFailed: 0 };
}

function toItem({ id, created_at_ms }: SqlRow): BulkItem {
	return { id: String(id), createdAtMs: Number(created_at_ms) };
}
