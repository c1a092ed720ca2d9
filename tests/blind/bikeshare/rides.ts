import { service } from 'flotilla';
import { projection } from 'flotilla/projections';
import { z } from 'zod';
import { Bikes, Ride, Rides, Usage, Wallets } from './contracts.ts';

const migrations = [
	{
		name: '0001-rides',
		sql: `
			create table rides (
				id text primary key,
				rider text not null,
				bike_id text not null,
				state text not null,
				started_at_ms bigint not null,
				fare_minor bigint
			);
			create unique index one_open_ride on rides (rider) where state in ('starting', 'riding');
			create table balances (rider text primary key, balance_minor bigint not null);`,
	},
];

const usage = projection('usage', {
	version: 1,
	tables: {
		bikes: { columns: 'bike_id text primary key, rides bigint not null, minutes bigint not null' },
	},
	from: { rides: Rides },
	on: {
		rides: {
			ended: ({ bikeId, minutes }, { t, tables }) => t.run`
				insert into ${tables.bikes} as used values (${bikeId}, 1, ${minutes})
				on conflict (bike_id) do update
				set rides = used.rides + 1, minutes = used.minutes + excluded.minutes`,
		},
	},
});

const unlockFeeMinor = 100;
const minuteMinor = 15;
const Balance = z.object({ balanceMinor: z.int() });
const Open = z.object({ id: z.string(), rider: z.string(), startedAtMs: z.int() });
const options = { needs: { bikes: Bikes, wallets: Wallets }, migrations, projections: [usage] };

export const rides = service(Rides, options, ({ call, read, saga }) => ({
	queries: {
		home: (_, { principal: { subject } }) =>
			read(async (t) => {
				const copy = await t.first(Balance)`select * from balances where rider = ${subject}`;
				const latest = await t.all(Ride)`
					select id as ride_id, bike_id, state, fare_minor from rides
					where rider = ${subject} and state in ('riding', 'ended')
					order by started_at_ms desc limit 20`;
				return { balanceMinor: copy?.balanceMinor ?? 0, rides: latest };
			}),
		mostUsed: () =>
			read((t) => t.all(Usage)`select * from ${usage.tables.bikes} order by minutes desc limit 20`),
	},
	commands: {
		start: ({ bikeId }, context) =>
			saga(async (s) => {
				const { principal, errors } = context;
				const rider = principal.subject;
				const rideId = context.commandId;
				await s.tx(
					'open',
					async (t) => {
						const { changes } = await t.run`
							insert into rides (id, rider, bike_id, state, started_at_ms)
							values (${rideId}, ${rider}, ${bikeId}, 'starting', ${Date.now()})
							on conflict do nothing`;
						if (changes === 0) throw errors.alreadyRiding({});
					},
					{
						compensate: async (_, t) => {
							await t.run`update rides set state = 'failed' where id = ${rideId}`;
						},
					},
				);
				const hold = () => call.wallets.try.holdDeposit({ rideId, rider });
				const held = await s.step('deposit', hold, {
					compensateWith: ({ wallets }) => wallets.releaseDeposit({ rideId }),
				});
				if (!held.ok) throw errors.lowBalance({});
				const unlock = () => call.bikes.try.unlock({ bikeId, rideId, rider });
				const unlocked = await s.step('unlock', unlock);
				if (!unlocked.ok) throw errors.unavailable({ bikeId });
				return s.tx('begin', async (t) => {
					await t.run`update rides set state = 'riding' where id = ${rideId} and state = 'starting'`;
					return { rideId };
				});
			}),
	},
	on: {
		bikes: {
			docked: async ({ bikeId, lastRideId }, { t, emittedAtMs }) => {
				if (lastRideId === undefined) return;
				const ride = await t.first(Open)`
					select id, rider, started_at_ms from rides
					where id = ${lastRideId} and bike_id = ${bikeId} and state in ('starting', 'riding')`;
				if (ride === undefined) return;
				const minutes = Math.max(1, Math.ceil((emittedAtMs - ride.startedAtMs) / 60_000));
				const fareMinor = unlockFeeMinor + minutes * minuteMinor;
				await t.run`update rides set state = 'ended', fare_minor = ${fareMinor} where id = ${ride.id}`;
				t.emit.ended({ rideId: ride.id, rider: ride.rider, bikeId, minutes, fareMinor });
			},
		},
		wallets: {
			booked: ({ rider, balanceMinor }, { t }) => t.run`
				insert into balances values (${rider}, ${balanceMinor})
				on conflict (rider) do update set balance_minor = excluded.balance_minor`,
		},
	},
}));
