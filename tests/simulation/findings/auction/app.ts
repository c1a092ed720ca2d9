// Each bug needs a few calls whose ids the server has made, among many that do not matter.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Lot = z.object({ lotId: z.int() });
const Row = z.object({ id: z.int(), state: z.string() });
const ofLot = { input: Lot, errors: { notOpen: z.object({}) }, auth: 'user' } as const;

export const Lots = contract('lots', {
	version: 1,
	commands: {
		register: { output: z.object({ id: z.string() }), auth: 'public' },
		offer: { output: Lot, errors: { unregistered: z.object({}) }, auth: 'user' },
		buy: ofLot,
		promote: ofLot,
		extend: ofLot,
		expire: { input: Lot },
	},
});

const Fees = contract('fees', {
	version: 1,
	commands: { charge: { input: z.object({ id: z.string() }), idempotent: true } },
});

const tables = `create table users (id text primary key);
	create table lots (id bigint primary key, state text not null);
	create table sales (lot_id bigint primary key)`;

const lots = service(
	Lots,
	{ needs: { fees: Fees, lots: Lots }, migrations: [{ name: '0001-lots', sql: tables }] },
	({ tx, read, call }) => ({
		commands: {
			register: () =>
				tx(
					(t) =>
						t.one(
							z.object({ id: z.string() }),
						)`insert into users values (${crypto.randomUUID()}) returning id`,
				),
			offer: (_, { principal, errors }) =>
				tx(async (t) => {
					const lot = await t.first(Row)`insert into lots
						select (select coalesce(max(id), 0) + 1 from lots), 'open'
						from users where id = ${principal.subject} returning *`;
					if (lot === undefined) throw errors.unregistered({});
					t.enqueue.lots.expire({ lotId: lot.id }, { delayMs: 3_600_000 });
					return { lotId: lot.id };
				}),
			// The bug: it checks outside of its transaction.
			buy: async ({ lotId }, { errors }) => {
				const lot = await read((t) => t.first(Row)`select * from lots where id = ${lotId}`);
				if (lot?.state !== 'open') throw errors.notOpen({});
				await tx(async (t) => {
					await t.run`update lots set state = 'sold' where id = ${lotId}`;
					await t.run`insert into sales values (${lotId})`;
				});
			},
			promote: (_, { commandId }) => call.fees.charge({ id: commandId }),
			// The bug: it does not expect a lot to have expired.
			extend: ({ lotId }, { errors }) =>
				tx(async (t) => {
					const lot = await t.first(Row)`select * from lots where id = ${lotId}`;
					if (lot === undefined) throw errors.notOpen({});
					if (lot.state === 'expired') throw new RangeError('unexpected state');
				}),
			expire: ({ lotId }) =>
				tx(async (t) => {
					await t.run`update lots set state = 'expired' where id = ${lotId} and state = 'open'`;
				}),
		},
	}),
);

const fees = service(
	Fees,
	{ migrations: [{ name: '0001-fees', sql: 'create table fees (id text primary key)' }] },
	({ tx }) => ({
		// The bug: it is not idempotent.
		commands: {
			charge: ({ id }) => tx(async (t) => void (await t.run`insert into fees values (${id})`)),
		},
	}),
);

export default app('auction', [lots, fees]);
