import { type Reader, service } from 'flotilla';
import { z } from 'zod';
import { Bike, Bikes } from './contracts.ts';

const migrations = [
	{
		name: '0001-bikes',
		sql: `
			create table stations (id text primary key, capacity bigint not null);
			create table bikes (
				id text primary key,
				state text not null,
				station_id text references stations (id),
				reservation_id text,
				reserved_by text,
				last_ride_id text
			);
			create index bikes_by_station on bikes (station_id);`,
	},
];

const reservationMs = 10 * 60_000;
const Capacity = z.object({ capacity: z.int() });
const Row = z.object({ state: Bike.shape.state, lastRideId: z.string().optional() });

export const bikes = service(Bikes, { needs: { self: Bikes }, migrations }, ({ read, tx }) => ({
	queries: {
		station: ({ stationId }, { errors }) =>
			read(async (t) => {
				const found = await t.first(Capacity)`select * from stations where id = ${stationId}`;
				if (found === undefined) throw errors.notFound({ stationId });
				const docked = await t.all(Bike)`
					select id as bike_id, state from bikes where station_id = ${stationId} order by id`;
				return { stationId, capacity: found.capacity, bikes: docked };
			}),
	},
	commands: {
		addStation: ({ stationId, capacity }, { errors }) =>
			tx(async (t) => {
				const { changes } = await t.run`
					insert into stations values (${stationId}, ${capacity}) on conflict do nothing`;
				if (changes === 0) throw errors.conflict({ stationId });
				return { stationId, capacity };
			}),
		addBike: ({ bikeId, stationId }, { errors }) =>
			tx(async (t) => {
				if (!(await hasRoom(t, stationId, bikeId))) throw errors.noFreeDock({ stationId });
				const { changes } = await t.run`
					insert into bikes (id, state, station_id) values (${bikeId}, 'available', ${stationId})
					on conflict do nothing`;
				if (changes === 0) throw errors.conflict({ bikeId });
				return { bikeId, state: 'available' as const };
			}),
		reserve: async ({ bikeId }, { commandId, principal, errors }) => {
			return tx(async (t) => {
				const bike = await find(t, bikeId);
				if (bike?.state !== 'available') throw errors.unavailable({ bikeId });
				await t.run`
					update bikes
					set state = 'reserved', reservation_id = ${commandId}, reserved_by = ${principal.subject}
					where id = ${bikeId}`;
				const reservation = { bikeId, reservationId: commandId };
				t.enqueue.self.expireReservation(reservation, { delayMs: reservationMs });
				return { bikeId, until: new Date(Date.now() + reservationMs).toISOString() };
			});
		},
		expireReservation: (reservation) =>
			tx(async (t) => {
				await t.run`
					update bikes set state = 'available', reservation_id = null, reserved_by = null
					where id = ${reservation.bikeId} and reservation_id = ${reservation.reservationId}`;
			}),
		unlock: ({ bikeId, rideId, rider }, { errors }) =>
			tx(async (t) => {
				const { changes } = await t.run`
					update bikes
					set state = 'riding', last_ride_id = ${rideId}, station_id = null,
						reservation_id = null, reserved_by = null
					where id = ${bikeId} and (state = 'available' or reserved_by = ${rider})`;
				if (changes === 0) throw errors.unavailable({ bikeId });
			}),
		dock: async ({ bikeId, stationId }, { errors }) => {
			await tx(async (t) => {
				if (!(await hasRoom(t, stationId, bikeId))) throw errors.noFreeDock({ stationId });
				const bike = await find(t, bikeId);
				if (bike === undefined) throw errors.notFound({ bikeId });
				const state = bike.state === 'riding' ? 'available' : bike.state;
				await t.run`
					update bikes set state = ${state}, station_id = ${stationId} where id = ${bikeId}`;
				t.emit.docked({ bikeId, stationId, lastRideId: bike.lastRideId });
			});
		},
	},
}));

function find(t: Reader, bikeId: string) {
	return t.first(Row)`select state, last_ride_id from bikes where id = ${bikeId}`;
}

/** Whether the station exists and has a dock that no other bike takes. */
async function hasRoom(t: Reader, stationId: string, bikeId: string): Promise<boolean> {
	const station = await t.first(Capacity)`
		select capacity from stations where id = ${stationId}
		and capacity > (select count(*) from bikes where station_id = ${stationId} and id <> ${bikeId})`;
	return station !== undefined;
}
