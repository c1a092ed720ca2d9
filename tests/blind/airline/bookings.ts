import { type Reader, service } from 'flotilla';
import { z } from 'zod';
import { Booking, Bookings, Flights, Loyalty } from './contracts.ts';

const migrations = [
	{
		name: '0001-bookings',
		sql: `
			create table bookings (
				id text primary key,
				flight_id text not null,
				passenger text not null,
				cabin text not null,
				seat bigint not null,
				status text not null,
				hold_id text not null,
				redemption_id text
			);
			create table closed_flights (id text primary key);`,
	},
];

const upgradeMiles = 2_000;
const Id = z.object({ id: z.string() });
const Row = Booking.extend({
	passenger: z.string(),
	holdId: z.string(),
	redemptionId: z.string().optional(),
});
const needs = { flights: Flights, loyalty: Loyalty };

export const bookings = service(Bookings, { needs, migrations }, ({ call, read, saga, tx }) => ({
	queries: {
		mine: (_, { principal }) =>
			read(
				(t) =>
					t.all(Booking)`
						select * from bookings where passenger = ${principal.subject} order by id limit 100`,
			),
	},
	commands: {
		book: ({ flightId, cabin }, { commandId: holdId, principal, errors }) =>
			saga(async (s) => {
				const held = await s.step(
					'hold',
					() => call.flights.try.holdSeat({ holdId, flightId, cabin }),
					{ compensateWith: ({ flights }) => flights.releaseSeat({ holdId }) },
				);
				if (!held.ok) throw errors.noSeat({});
				return s.tx('confirm', async (t) => {
					if (await isClosed(t, flightId)) throw errors.noSeat({});
					if (await isBooked(t, flightId, principal.subject)) throw errors.alreadyBooked({});
					return t.one(Booking)`
						insert into bookings (id, flight_id, passenger, cabin, seat, status, hold_id)
						values (${holdId}, ${flightId}, ${principal.subject}, ${cabin}, ${held.value.seat}, 'confirmed', ${holdId})
						returning *`;
				});
			}),
		upgrade: ({ bookingId }, { commandId, principal, errors }) =>
			saga(async (s) => {
				const { flightId, holdId } = await s.tx('check', async (t) => {
					const booking = await findOwn(t, bookingId, principal.subject);
					if (booking === undefined) throw errors.notFound({});
					if (booking.status !== 'confirmed' || booking.cabin !== 'economy') {
						throw errors.notUpgradable({});
					}
					return { flightId: booking.flightId, holdId: booking.holdId };
				});
				const price = { redemptionId: commandId, memberId: principal.subject, miles: upgradeMiles };
				const paid = await s.step('redeem', () => call.loyalty.try.redeem(price), {
					compensateWith: ({ loyalty }) => loyalty.refund({ redemptionId: commandId }),
				});
				if (!paid.ok) throw errors.tooFewMiles({});
				const held = await s.step(
					'hold',
					() => call.flights.try.holdSeat({ holdId: commandId, flightId, cabin: 'business' }),
					{ compensateWith: ({ flights }) => flights.releaseSeat({ holdId: commandId }) },
				);
				if (!held.ok) throw errors.noSeat({});
				return s.tx('move', async (t) => {
					const moved = await t.first(Booking)`
						update bookings set cabin = 'business', seat = ${held.value.seat}, hold_id = ${commandId}, redemption_id = ${commandId}
						where id = ${bookingId} and status = 'confirmed' and cabin = 'economy' returning *`;
					if (moved === undefined) throw errors.notUpgradable({});
					t.enqueue.flights.releaseSeat({ holdId });
					return moved;
				});
			}),
		cancel: ({ bookingId }, { principal, errors }) =>
			tx(async (t) => {
				const own = await findOwn(t, bookingId, principal.subject);
				if (own === undefined) throw errors.notFound({});
				if (own.status !== 'confirmed') throw errors.notCancellable({});
				await t.run`update bookings set status = 'cancelled' where id = ${bookingId}`;
				t.enqueue.flights.releaseSeat({ holdId: own.holdId });
				if (own.redemptionId) t.enqueue.loyalty.refund({ redemptionId: own.redemptionId });
			}),
	},
	on: {
		flights: {
			departed: async ({ flightId, distanceMiles }, { t }) => {
				await t.run`insert into closed_flights values (${flightId})`;
				const flown = await t.all(Row)`
					update bookings set status = 'flown' where flight_id = ${flightId} and status = 'confirmed' returning *`;
				for (const { id, passenger, cabin } of flown) {
					const miles = cabin === 'business' ? 2 * distanceMiles : distanceMiles;
					t.emit.flown({ bookingId: id, passenger, miles });
				}
			},
			cancelled: async ({ flightId }, { t }) => {
				await t.run`insert into closed_flights values (${flightId})`;
				const stranded = await t.all(Row)`
					update bookings set status = 'cancelled' where flight_id = ${flightId} and status = 'confirmed' returning *`;
				for (const { holdId, redemptionId } of stranded) {
					t.enqueue.flights.releaseSeat({ holdId });
					if (redemptionId) t.enqueue.loyalty.refund({ redemptionId });
				}
			},
		},
	},
}));

function findOwn(t: Reader, id: string, passenger: string) {
	return t.first(Row)`select * from bookings where id = ${id} and passenger = ${passenger}`;
}

async function isClosed(t: Reader, flightId: string) {
	return (await t.first(Id)`select id from closed_flights where id = ${flightId}`) !== undefined;
}

async function isBooked(t: Reader, flightId: string, passenger: string) {
	const booking = await t.first(Id)`
		select id from bookings where flight_id = ${flightId} and passenger = ${passenger} and status = 'confirmed'`;
	return booking !== undefined;
}
