import { bindKysely } from '@flotilla/orm/kysely';
import { type Generated, sql } from 'kysely';
import { lockersApp } from './lockers.ts';

interface Tables {
	lockers: {
		id: Generated<number>;
		credit: Generated<string>;
		state: Generated<string>;
		label: string | null;
	};
	tips: { jar: string; total: number; updated_at: Generated<Date> };
}

const db = bindKysely<Tables>();

export default lockersApp({
	add: async (t) =>
		(await db(t).insertInto('lockers').defaultValues().returningAll().executeTakeFirstOrThrow()).id,
	find: async (t, id) =>
		await db(t).selectFrom('lockers').selectAll().where('id', '=', id).executeTakeFirst(),
	setCredit: async (t, id, credit, least) =>
		await db(t)
			.updateTable('lockers')
			.set({ credit })
			.where('id', '=', id)
			.where('credit', '>=', least)
			.execute(),
	set: async (t, id, values) =>
		await db(t).updateTable('lockers').set(values).where('id', '=', id).execute(),
	addTip: async (t, total) =>
		await db(t)
			.insertInto('tips')
			.values({ jar: 'main', total })
			.onConflict((conflict) =>
				conflict
					.column('jar')
					.doUpdateSet({ total: sql`tips.total + ${total}`, updated_at: sql`now()` }),
			)
			.execute(),
});
