import { type Reader, service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Rides, Wallet, Wallets } from './contracts.ts';

const migrations = [
	{
		name: '0001-wallets',
		sql: `
			create table wallets (rider text primary key, balance_minor bigint not null);
			create table entries (
				id text primary key,
				rider text not null,
				reference text not null,
				amount_minor bigint not null
			);
			create index entries_by_reference on entries (reference);
			create table deposits (ride_id text primary key, rider text not null, state text not null);`,
	},
];

const depositMinor = 500;
const Id = z.object({ id: z.string() });
const needs = { rides: Rides };

export const wallets = service(Wallets, { needs, migrations }, ({ read, tx }) => ({
	queries: { mine: (_, { principal }) => read((t) => walletOf(t, principal.subject)) },
	commands: {
		topUp: async ({ paymentId, amountMinor }, { commandId, principal, errors }) => {
			const rider = principal.subject;
			return tx(async (t) => {
				const wallet = await walletOf(t, rider);
				const earlier = await t.first(Id)`select id from entries where reference = ${paymentId}`;
				if (earlier !== undefined) throw errors.alreadyCredited({ paymentId });
				await t.run`insert into entries values (${commandId}, ${rider}, ${paymentId}, ${amountMinor})`;
				const balanceMinor = wallet.balanceMinor + amountMinor;
				await t.run`
					insert into wallets values (${rider}, ${balanceMinor})
					on conflict (rider) do update set balance_minor = excluded.balance_minor`;
				t.emit.booked({ rider, entryId: commandId, balanceMinor });
				return { balanceMinor };
			});
		},
		holdDeposit: ({ rideId, rider }, { errors }) =>
			tx(async (t) => {
				const { balanceMinor, heldMinor } = await walletOf(t, rider);
				if (balanceMinor - heldMinor < depositMinor) throw errors.lowBalance({});
				await t.run`insert into deposits values (${rideId}, ${rider}, 'held') on conflict do nothing`;
			}),
		releaseDeposit: ({ rideId }) => tx((t) => release(t, rideId)),
	},
	on: {
		rides: {
			// A long ride may cost more than the wallet has. The next top-up pays the debt.
			ended: async ({ rideId, rider, fareMinor }, { t, id }) => {
				await release(t, rideId);
				await t.run`insert into entries values (${id}, ${rider}, ${rideId}, ${-fareMinor})`;
				const { balanceMinor } = await t.one(Wallet.pick({ balanceMinor: true }))`
					update wallets set balance_minor = balance_minor - ${fareMinor} where rider = ${rider}
					returning balance_minor`;
				t.emit.booked({ rider, entryId: id, balanceMinor });
			},
		},
	},
}));

async function walletOf(t: Reader, rider: string) {
	const wallet = await t.first(Wallet)`
		select balance_minor, ${depositMinor} * (
			select count(*) from deposits where rider = ${rider} and state = 'held'
		) as held_minor
		from wallets where rider = ${rider}`;
	return wallet ?? { balanceMinor: 0, heldMinor: 0 };
}

async function release(t: Writer, rideId: string): Promise<void> {
	await t.run`update deposits set state = 'released' where ride_id = ${rideId}`;
}
