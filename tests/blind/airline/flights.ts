import { type Reader, service } from 'flotilla';
import { z } from 'zod';
import { Flight, Flights } from './contracts.ts';

const migrations = [
	{
		name: '0001-flights',
		sql: `
			create table flights (
				id text primary key,
				origin text not null,
				destination text not null,
				distance_miles bigint not null,
				status text not null,
				seats_left bigint not null
			);
			create table seats (
				flight_id text not null references flights (id),
				seat bigint not null,
				cabin text not null,
				hold_id text,
				primary key (flight_id, seat)
			);`,
	},
];

export const flights = service(Flights, { migrations }, ({ read, tx }) => ({
	queries: {
		list: () =>
			read(
				(t) =>
					t.all(Flight)`select * from flights where status = 'scheduled' order by id limit 100`,
			),
	},
	commands: {
		schedule: (
			{ origin, destination, distanceMiles, economySeats, businessSeats },
			{ commandId },
		) =>
			tx(async (t) => {
				const total = economySeats + businessSeats;
				const flight = await t.one(Flight)`
					insert into flights values (${commandId}, ${origin}, ${destination}, ${distanceMiles}, 'scheduled', ${total})
					returning *`;
				for (let seat = 1; seat <= total; seat++) {
					const cabin = seat <= businessSeats ? 'business' : 'economy';
					await t.run`insert into seats (flight_id, seat, cabin) values (${flight.id}, ${seat}, ${cabin})`;
				}
				return flight;
			}),
		close: ({ flightId, status }, { errors }) =>
			tx(async (t) => {
				const flight = await findScheduled(t, flightId);
				if (flight === undefined) throw errors.notScheduled({});
				await t.run`update flights set status = ${status} where id = ${flightId}`;
				if (status === 'cancelled') t.emit.cancelled({ flightId });
				else t.emit.departed({ flightId, distanceMiles: flight.distanceMiles });
			}),
		holdSeat: async ({ holdId, flightId, cabin }, { errors }) => {
			return tx(async (t) => {
				const free = await findFreeSeat(t, flightId, cabin);
				if ((await findScheduled(t, flightId)) === undefined) throw errors.notScheduled({});
				if (free === undefined) throw errors.soldOut({});
				await t.run`update seats set hold_id = ${holdId} where flight_id = ${flightId} and seat = ${free.seat}`;
				await t.run`update flights set seats_left = seats_left - 1 where id = ${flightId}`;
				return free;
			});
		},
		releaseSeat: ({ holdId }) =>
			tx(async (t) => {
				const released = await t.first(z.object({ flightId: z.string() }))`
					update seats set hold_id = null where hold_id = ${holdId} returning flight_id`;
				if (released === undefined) return;
				await t.run`update flights set seats_left = seats_left + 1 where id = ${released.flightId}`;
			}),
	},
}));

function findScheduled(t: Reader, id: string) {
	return t.first(Flight)`select * from flights where id = ${id} and status = 'scheduled'`;
}

function findFreeSeat(t: Reader, flightId: string, cabin: string) {
	return t.first(z.object({ seat: z.int() }))`
		select seat from seats where flight_id = ${flightId} and cabin = ${cabin} and hold_id is null
		order by seat limit 1`;
}
