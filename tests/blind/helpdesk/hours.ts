import { type Reader, service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Balance, Hours, Tickets } from './contracts.ts';

const migrations = [
	{
		name: '0001-hours',
		sql: `
			create table accounts (
				customer text primary key,
				bought_hours bigint not null,
				available_hours bigint not null
			);
			create table reservations (
				ticket_id bigint primary key,
				customer text not null,
				hours bigint not null,
				used_hours bigint
			);
			create table sla_credits (ticket_id bigint primary key, customer text not null);`,
	},
];

const needs = { tickets: Tickets };

export const hours = service(Hours, { needs, migrations }, ({ read, tx }) => ({
	queries: { balance: (_, { principal }) => read((t) => findBalance(t, principal.subject)) },
	commands: {
		buy: ({ hours }, { principal }) =>
			tx(async (t) => {
				await t.run`insert into accounts values (${principal.subject}, 0, 0) on conflict do nothing`;
				return t.one(Balance)`
					update accounts set bought_hours = bought_hours + ${hours}, available_hours = available_hours + ${hours}
					where customer = ${principal.subject} returning available_hours`;
			}),
		reserve: async ({ ticketId, customer, hours }, { errors }) => {
			await tx(async (t) => {
				const { availableHours } = await findBalance(t, customer);
				if (availableHours < hours) throw errors.tooFewHours({});
				await add(t, customer, -hours);
				await t.run`insert into reservations (ticket_id, customer, hours) values (${ticketId}, ${customer}, ${hours})`;
			});
		},
		release: ({ ticketId }) => tx((t) => settle(t, ticketId, 0)),
	},
	on: {
		tickets: {
			ended: ({ ticketId, workedHours }, { t }) => settle(t, ticketId, workedHours),
			// A missed SLA earns one free hour, once for each ticket.
			breached: async ({ ticketId, customer }, { t }) => {
				const { changes } =
					await t.run`insert into sla_credits values (${ticketId}, ${customer}) on conflict do nothing`;
				if (changes > 0) await add(t, customer, 1);
			},
		},
	},
}));

async function findBalance(t: Reader, customer: string) {
	const balance = await t.first(Balance)`select * from accounts where customer = ${customer}`;
	return balance ?? { availableHours: 0 };
}

async function settle(t: Writer, ticketId: number, usedHours: number) {
	const held = await t.first(z.object({ customer: z.string(), hours: z.int() }))`
		update reservations set used_hours = ${usedHours} where ticket_id = ${ticketId} and used_hours is null returning *`;
	if (held !== undefined) await add(t, held.customer, held.hours - usedHours);
}

function add(t: Writer, customer: string, hours: number) {
	return t.run`update accounts set available_hours = available_hours + ${hours} where customer = ${customer}`;
}
