// A correct app with one prescription and monthly invoices. Tests plant a bug by replacing a piece of this file.
import { app, service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Pharmacy } from './contracts.ts';

const sql = `
	create table prescriptions (id text primary key, state text not null, refills bigint not null);
	insert into prescriptions values ('rx', 'active', 1000);
	create table fills (id text primary key, state text not null);
	create table reservations (fill_id text primary key, state text not null);
	create table charges (id text primary key, amount bigint not null, invoice_id text);
	create table invoices (id text primary key, total bigint not null)`;

const PRESCRIPTION = 'rx';
const Sum = z.object({ total: z.int() });

/** Returns whether the fill was still ready. */
async function end(t: Writer, id: string, state: string): Promise<boolean> {
	const { changes } =
		await t.run`update fills set state = ${state} where id = ${id} and state = 'ready'`;
	if (changes === 0) return false;
	await t.run`update prescriptions set refills = refills + 1 where id = ${PRESCRIPTION}`;
	return true;
}

const options = { needs: { self: Pharmacy }, migrations: [{ name: '0001', sql }] };

const pharmacy = service(Pharmacy, options, ({ tx }) => ({
	commands: {
		greet: () => {},
		fill: (_, { commandId: id }) =>
			tx(async (t) => {
				await t.run`update prescriptions set refills = refills - 1 where id = ${PRESCRIPTION}`;
				await t.run`insert into fills values (${id}, 'ready')`;
				await t.run`insert into reservations values (${id}, 'held')`;
				await t.run`insert into charges (id, amount) values (${id}, 5)`;
				t.enqueue.self.expire({ id }, { delayMs: 86_400_000 });
				return { id };
			}),
		cancel: ({ id }) =>
			tx(async (t) => {
				if (await end(t, id, 'cancelled')) t.emit.returned({ id });
			}),
		expire: ({ id }) =>
			tx(async (t) => {
				if (await end(t, id, 'expired')) t.emit.expired({ id });
			}),
		revoke: () =>
			tx(async (t) => {
				await t.run`update prescriptions set state = 'revoked' where id = ${PRESCRIPTION}`;
			}),
		bill: (_, { commandId: id }) =>
			tx(async (t) => {
				const { total } = await t.one(Sum)`
					select coalesce(sum(amount), 0) as total from charges where invoice_id is null`;
				await t.run`insert into invoices values (${id}, ${total})`;
				await t.run`update charges set invoice_id = ${id} where invoice_id is null`;
			}),
	},
	schedules: { bill: { cron: '0 2 1 * *', timeZone: 'UTC' } },
	on: {
		self: {
			returned: ({ id }, { t }) => release(t, id),
			expired: ({ id }, { t }) => release(t, id),
		},
	},
}));

function release(t: Writer, id: string) {
	return t.run`update reservations set state = 'released' where fill_id = ${id}`;
}

export default app('pharmacy', [pharmacy]);
