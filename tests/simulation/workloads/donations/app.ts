// A correct saga that needs the response of a payment provider to get any further.
import { app, contract, service, type Writer } from 'flotilla';
import { z } from 'zod';

const Donations = contract('donations', {
	version: 1,
	commands: { donate: { errors: { declined: z.object({}) } } },
});

const tables = `
	create table pledges (total bigint not null);
	insert into pledges values (0);
	create table charges (id text primary key)`;

async function add(t: Writer, amount: number): Promise<void> {
	await t.run`update pledges set total = total + ${amount}`;
}

async function charge(idempotencyKey: string): Promise<string | null> {
	const headers = { 'idempotency-key': idempotencyKey };
	const response = await fetch('https://pay.example/charges', { method: 'POST', headers });
	if (response.status === 402) return null;
	if (!response.ok) throw new Error('The payment provider has failed.');
	return z.object({ id: z.string() }).parse(await response.json()).id;
}

const donations = service(
	Donations,
	{ migrations: [{ name: '0001', sql: tables }] },
	({ saga }) => ({
		commands: {
			donate: (_, { errors }) =>
				saga(async (s) => {
					await s.tx('pledge', (t) => add(t, 1), { compensate: (_, t) => add(t, -1) });
					const id = await s.step('charge', ({ idempotencyKey }) => charge(idempotencyKey));
					if (id === null) throw errors.declined({});
					await s.tx('record', async (t) => void (await t.run`insert into charges values (${id})`));
				}),
		},
	}),
);

export default app('donations', [donations]);
