import type { FailedWork } from '../../admin/failed-work.ts';
import { type FailedWorkStores, failedWorkStores } from '../../admin/failed-work-store.ts';
import { list, sql } from '../../database/statements/sql.ts';
import type { SqlRow } from '../../host/database.ts';
import type { Inbox } from './inbox.ts';

/** The failed messages of inbound connectors for `flotilla work`, oldest first. @param connectors By name. */
export function failedMessages(
	connectors: ReadonlyMap<string, { readonly inbox: Inbox }>,
): FailedWorkStores {
	return failedWorkStores('connector', connectors, ({ inbox }) => ({
		list: async ({ state, ids }, page) => {
			// Only an operator retries a message.
			if (state === 'retrying') return page.of<FailedWork>([], () => []);
			const from = sql`
				select entry, place, head, error from feed_rejected
				${ids === undefined ? sql`` : sql`where place in (${list(ids)})`}`;
			return inbox.database.snapshot((session) =>
				page.select(session, { from, orderBy: ['entry', 'place'] }, described),
			);
		},
		details: async (id) => {
			const { rows } = await inbox.database.snapshot((session) =>
				session.query(sql`
					select head, substr(body, 1, 1024) as body from feed_rejected where place = ${id}`),
			);
			const [row] = rows;
			if (row === undefined) return {};
			// SQLite has null for a part of an empty body.
			const body = row.body === null ? '' : new TextDecoder().decode(row.body as Uint8Array);
			return { payload: { headers: JSON.parse(String(row.head)).headers, body } };
		},
		retry: async (ids) =>
			(await inbox.retry(ids)).map(
				({ cursor, error }) => `The message ${cursor} has failed again: ${error}`,
			),
		discard: (id) => inbox.discard(id),
	}));
}

function described({ place, head, error }: SqlRow): FailedWork {
	return {
		kind: 'connector',
		id: String(place),
		name: JSON.parse(String(head)).topic,
		state: 'failed',
		attempts: 1,
		error: String(error),
	};
}
