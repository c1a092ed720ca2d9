// A correct app with Kysely and a saga: a studio books seats in its class. Tests plant a bug by replacing a piece of this file.
import { bindKysely } from '@flotilla/orm/kysely';
import { app, service, type Writer } from 'flotilla';
import { CamelCasePlugin } from 'kysely';
import { z } from 'zod';
import { Studio } from './contracts.ts';

const HOUR_MS = 3_600_000;
const Id = z.object({ id: z.string() });

const db = bindKysely<{ bookings: { id: string; status: string; priceMinor: number } }>({
	plugins: [new CamelCasePlugin()],
});

const sql = `
	create table bookings (id text primary key, status text not null, price_minor bigint not null);
	create table classes (taken bigint not null);
	create table accounts (income bigint not null);
	create table invites (id text primary key, status text not null, expires_at_ms bigint not null);
	insert into classes values (0);
	insert into accounts values (0)`;

async function setStatus(t: Writer, id: string, status: string): Promise<void> {
	await db(t).updateTable('bookings').set({ status }).where('id', '=', id).execute();
}

const options = { migrations: [{ name: '0001', sql }] };

const studio = service(Studio, options, ({ read, tx, saga }) => ({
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
		invite: ({ id }) =>
			tx(async (t) => {
				await t.run`insert into invites (id, status, expires_at_ms) values (${id}, 'pending', ${Date.now() + HOUR_MS})`;
			}),
		resend: ({ id }) =>
			tx(async (t) => {
				await t.run`update invites set expires_at_ms = ${Date.now() + HOUR_MS} where id = ${id}`;
			}),
		sweep: async () => {
			const nowMs = Date.now();
			const due = await read(
				(t) =>
					t.all(Id)`select id from invites where status = 'pending' and expires_at_ms < ${nowMs}`,
			);
			await new Promise((resolve) => setTimeout(resolve, 3_000));
			await tx(async (t) => {
				for (const { id } of due)
					await t.run`update invites set status = 'expired' where id = ${id} and status = 'pending' and expires_at_ms < ${nowMs}`;
			});
		},
	},
}));

export default app('studio', [studio]);
