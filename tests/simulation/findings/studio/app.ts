// A correct app with Kysely and a saga: a studio books seats in its class. Tests plant a bug by replacing a piece of this file.
import { bindKysely } from '@flotilla/orm/kysely';
import { app, service, type Writer } from 'flotilla';
import { CamelCasePlugin } from 'kysely';
import { Studio } from './contracts.ts';

const db = bindKysely<{ bookings: { id: string; status: string; priceMinor: number } }>({
	plugins: [new CamelCasePlugin()],
});

const sql = `
	create table bookings (id text primary key, status text not null, price_minor bigint not null);
	create table classes (taken bigint not null);
	create table accounts (income bigint not null);
	insert into classes values (0);
	insert into accounts values (0)`;

async function setStatus(t: Writer, id: string, status: string): Promise<void> {
	await db(t).updateTable('bookings').set({ status }).where('id', '=', id).execute();
}

const options = { migrations: [{ name: '0001', sql }] };

const studio = service(Studio, options, ({ saga }) => ({
	commands: {
		book: ({ id, pays }, { errors }) =>
			saga(async (s) => {
				const hold = async (t: Writer): Promise<void> => {
					await db(t)
						.insertInto('bookings')
						.values({ id, status: 'held', priceMinor: 5 })
						.execute();
					await t.run`update classes set taken = taken + 1`;
				};
				await s.tx('hold', hold, {
					compensate: async (_, t) => {
						await setStatus(t, id, 'cancelled');
						await t.run`update classes set taken = taken - 1`;
					},
				});
				if (!pays) throw errors.declined({ id });
				await s.tx('confirm', async (t) => {
					await setStatus(t, id, 'confirmed');
					await t.run`update accounts set income = income + 5`;
				});
			}),
	},
}));

export default app('studio', [studio]);
