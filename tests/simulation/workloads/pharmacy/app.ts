// A correct app with monthly invoices. Tests plant a bug by replacing a piece of this file.
import { app, service } from 'flotilla';
import { z } from 'zod';
import { Pharmacy } from './contracts.ts';

const sql = `
	create table charges (id text primary key, amount bigint not null, invoice_id text);
	create table invoices (id text primary key, total bigint not null)`;

const Sum = z.object({ total: z.int() });

const pharmacy = service(Pharmacy, { migrations: [{ name: '0001', sql }] }, ({ tx }) => ({
	commands: {
		greet: () => {},
		fill: (_, { commandId: id }) =>
			tx(async (t) => {
				await t.run`insert into charges (id, amount) values (${id}, 5)`;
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
}));

export default app('pharmacy', [pharmacy]);
