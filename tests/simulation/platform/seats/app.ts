import { type App, app, contract, service } from 'flotilla';
import { z } from 'zod';

/** Enough for an instance to predict that there is always another one. */
export const SEATS = 400;

export const Seats = contract('seats', { version: 1, commands: { buy: { output: z.boolean() } } });

const sql = `create table hall (id bigint primary key, free bigint not null); insert into hall values (1, ${SEATS});`;

const seats = service(Seats, { migrations: [{ name: '0001', sql }] }, ({ tx }) => ({
	commands: {
		buy: () =>
			tx(async (t) => (await t.run`update hall set free = free - 1 where free > 0`).changes === 1),
	},
}));

const theatre: App = app('theatre', [seats]);
export default theatre;
