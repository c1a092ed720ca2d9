import { randomUUID } from 'node:crypto';
import { app, service } from 'flotilla';
import { z } from 'zod';
import { guideWithinMs, Purses, Seats, Trips } from './contracts.ts';

const initial = 1_000;

const Row = z.object({ trip: z.string() });

const seats = service(
	Seats,
	{
		migrations: [
			{
				name: '0001-seats',
				sql: 'create table seats (id text primary key, trip text not null, leg text not null);',
			},
		],
	},
	({ tx, read }) => ({
		queries: {
			held: () => read((t) => t.all(Row)`select trip from seats order by trip`),
		},
		commands: {
			hold: ({ trip, leg }) =>
				tx(async (t) => {
					const seat = randomUUID();
					await t.run`insert into seats (id, trip, leg) values (${seat}, ${trip}, ${leg})`;
					return { seat };
				}),
			release: ({ seat }) =>
				tx(async (t) => {
					const { trip, leg } = await t.one(z.object({ trip: z.string(), leg: z.string() }))`
						select trip, leg from seats where id = ${seat}`;
					const others = await t.all(z.object({ leg: z.string() }))`
						select leg from seats where trip = ${trip} and leg = 'back'`;
					if (leg === 'out' && others.length > 0) throw new Error('the way back is still held');
					await t.run`delete from seats where id = ${seat}`;
				}),
		},
	}),
);

const purses = service(
	Purses,
	{
		migrations: [
			{
				name: '0001-purses',
				sql: `
					create table purses (traveller text primary key, amount bigint not null);
					create table payments (id text primary key, trip text not null, amount bigint not null);
				`,
			},
		],
	},
	({ tx, read }) => ({
		queries: {
			paid: () =>
				read(
					(t) => t.all(Row)`
						select trip from payments group by trip having sum(amount) <> 0 order by trip`,
				),
		},
		commands: {
			charge: ({ trip, traveller, amount }, { errors }) =>
				tx(async (t) => {
					await t.run`
						insert into purses (traveller, amount) values (${traveller}, ${initial})
						on conflict (traveller) do nothing`;
					const purse = await t.one(z.object({ amount: z.int() }))`
						select amount from purses where traveller = ${traveller}`;
					if (purse.amount < amount) throw errors.tooPoor({ left: purse.amount });
					await t.run`
						update purses set amount = amount - ${amount} where traveller = ${traveller}`;
					await t.run`
						insert into payments (id, trip, amount) values (${randomUUID()}, ${trip}, ${amount})`;
				}),
			refund: ({ trip, traveller, amount }) =>
				tx(async (t) => {
					await t.run`
						update purses set amount = amount + ${amount} where traveller = ${traveller}`;
					await t.run`
						insert into payments (id, trip, amount) values (${randomUUID()}, ${trip}, ${-amount})`;
				}),
		},
	}),
);

const trips = service(
	Trips,
	{
		needs: { seats: Seats, purses: Purses },
		migrations: [
			{
				name: '0001-trips',
				// A unique `id` would hide a trip that is recorded twice.
				sql: `
					create table trips (mark text primary key, id text not null);
					create table requests (id text primary key, saga text not null);
				`,
			},
		],
	},
	({ call, read, saga, tx }) => ({
		queries: {
			recorded: () => read((t) => t.all(Row)`select id as trip from trips order by id`),
		},
		commands: {
			book: ({ id, traveller, amount }, { errors }) =>
				saga(async (s) => {
					const hold = (leg: 'out' | 'back') =>
						s.step(`hold ${leg}`, () => call.seats.hold({ trip: id, leg }), {
							compensate: ({ seat }) => call.seats.release({ seat }),
						});
					const out = await hold('out');
					const back = await hold('back');
					const payment = { trip: id, traveller, amount };
					const paid = await s.step('charge', () => call.purses.try.charge(payment));
					if (!paid.ok) throw errors.declined(paid.error.data);
					return s.tx('record', async (t) => {
						await t.run`insert into trips values (cast(random() as text), ${id})`;
						return { id, seats: [out.seat, back.seat] };
					});
				}),

			guide: ({ id, traveller, amount }, { errors, commandId }) =>
				saga(async (s) => {
					const payment = { trip: id, traveller, amount };
					await Promise.all([
						s.step('hold', () => call.seats.hold({ trip: id, leg: 'out' }), {
							compensate: ({ seat }) => call.seats.release({ seat }),
						}),
						s.step('charge', () => call.purses.charge(payment), {
							compensate: () => call.purses.refund(payment),
						}),
					]);
					await s.tx(
						'ask',
						(t) => t.run`insert into requests (id, saga) values (${id}, ${commandId})`,
					);
					const guide = await Promise.race([
						s.wait('guide', z.string()),
						s.sleep('deadline', guideWithinMs),
					]);
					if (typeof guide !== 'string') throw errors.noGuide({ id });
					await s.tx(
						'record',
						(t) => t.run`insert into trips values (cast(random() as text), ${id})`,
					);
					// In the meantime the first sleep ends too, which must not change what has happened.
					await s.sleep('rest', guideWithinMs);
					return { id, guide };
				}),

			accept: ({ id, guide }) =>
				tx(async (t) => {
					const request = await t.first(z.object({ saga: z.string() }))`
						select saga from requests where id = ${id}`;
					if (request !== undefined) await t.signal(request.saga, 'guide', guide);
				}),
		},
	}),
);

const agency = app('agency', [seats, purses, trips]);
export default agency;
