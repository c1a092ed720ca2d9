import type { Handle } from '@flotilla/orm/kysely';
import { contract, service } from 'flotilla';
import { z } from 'zod';

export type TicketsOf = (t: Handle) => {
	findOpen(id: string): Promise<object | undefined>;
	assign(id: string, agent: string): Promise<unknown>;
};

export const Desk = contract('desk', {
	version: 1,
	commands: {
		claim: {
			input: z.object({ id: z.string(), agent: z.string() }),
			errors: { taken: z.object({}) },
		},
	},
});

const sql = `create table tickets (id text primary key, agent text); insert into tickets values ('first', null)`;

export const deskWith = (tickets: TicketsOf) =>
	service(Desk, { migrations: [{ name: '0001', sql }] }, ({ tx, read }) => ({
		commands: {
			claim: async ({ id, agent }, { errors }) => {
				if (!(await read((t) => tickets(t).findOpen(id)))) throw errors.taken({});
				await tx(async (t) => void (await tickets(t).assign(id, agent)));
			},
		},
	}));
