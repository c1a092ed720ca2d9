import { bindKysely } from '@flotilla/orm/kysely';
import type { TicketsOf } from './service.ts';

const bound = bindKysely<{ tickets: { id: string; agent: string | null } }>();

export const ticketsOf: TicketsOf = (t) => {
	const db = bound(t);
	const find = (id: string) =>
		db.selectFrom('tickets').selectAll().where('id', '=', id).executeTakeFirst();
	return {
		findOpen: (id) => find(id).then((row) => (row?.agent === null ? row : undefined)),
		assign: (id, agent) => db.updateTable('tickets').set({ agent }).where('id', '=', id).execute(),
	};
};
