import { bindKysely } from '@flotilla/orm/kysely';
import type { Store } from './templates.ts';

interface Tables {
	passes: { id: string; holder: string; state: string; price: number };
	wallets: { holder: string; netBalance: number; busy_with: string | null };
	entries: { guest_id: string; pass_id: string };
	guests: { id: string; passes: number; level: string };
	badges: { id: string; state: string };
}

const db = bindKysely<Tables>();

// PostgreSQL's driver returns a `bigint` as text.
export const store: Store = {
	addPass: async (t, id, holder) => {
		await db(t).insertInto('passes').values({ id, holder, state: 'unpaid', price: 30 }).execute();
	},
	load: async (t, id) => {
		const [pass] = await db(t).selectFrom('passes').selectAll().where('id', '=', id).execute();
		return pass && { ...pass, price: Number(pass.price) };
	},
	setState: async (t, id, state) => {
		await db(t).updateTable('passes').set({ state }).where('passes.id', '=', id).execute();
	},
	wallet: async (t, holder) => {
		const { netBalance } = await db(t)
			.selectFrom('wallets as w')
			.select('w.netBalance')
			.where('w.holder', '=', holder)
			.executeTakeFirstOrThrow();
		return { balance: Number(netBalance) };
	},
	setBalance: async (t, holder, netBalance) => {
		await db(t).updateTable('wallets').set({ netBalance }).where('holder', '=', holder).execute();
	},
	charge: async (t, holder, fee) => {
		await db(t)
			.updateTable('wallets')
			.set((eb) => ({ netBalance: eb('netBalance', '-', fee) }))
			.where('holder', '=', holder)
			.execute();
	},
	setBusy: async (t, holder, by) => {
		await db(t).updateTable('wallets').set('busy_with', by).where('holder', '=', holder).execute();
	},
	addEntry: async (t, guestId, passId) => {
		const result = await db(t)
			.insertInto('entries')
			.values({ guest_id: guestId, pass_id: passId })
			.onConflict((conflict) => conflict.doNothing())
			.executeTakeFirstOrThrow();
		return Number(result.numInsertedOrUpdatedRows);
	},
	countPass: async (t, id) => {
		await db(t)
			.insertInto('guests')
			.values({ id, passes: 1, level: 'new' })
			.onConflict((conflict) =>
				conflict.column('id').doUpdateSet((eb) => ({ passes: eb('guests.passes', '+', 1) })),
			)
			.execute();
	},
	moveBadge: async (t, id, { from, to }) => {
		await db(t)
			.updateTable('badges')
			.set({ state: to })
			.where('id', '=', id)
			.where('state', '=', from)
			.execute();
	},
};
