import { app, contract, service } from 'flotilla';
import { z } from 'zod';
import { runWithScratch, timeoutMs } from '../load/run-with-scratch.ts';
import { steps, type Trips, type TripsOptions } from './trips.ts';

const Price = z.object({ price: z.int() });

const supplier = {
	version: 1,
	commands: {
		take: { input: z.object({ trip: z.string(), amount: z.int() }), output: Price },
		release: { input: z.object({ trip: z.string() }) },
	},
} as const;
const needs = {
	seat: contract('seat', supplier),
	car: contract('car', supplier),
	room: contract('room', supplier),
};
const Agency = contract('agency', {
	version: 1,
	commands: {
		book: {
			input: z.object({ amount: z.int(), isRejected: z.boolean() }),
			output: Price,
			errors: { rejected: z.object({}) },
		},
	},
});

export async function open({ callsServices, work, ...scratch }: TripsOptions): Promise<Trips> {
	const migrations = [
		{
			name: '0001-taken',
			sql: 'create table taken (trip text primary key, amount bigint not null);',
		},
	];
	const suppliers = steps.map((name) =>
		service(needs[name], { migrations }, ({ tx }) => ({
			commands: {
				take: ({ trip, amount }) => {
					const price = work.take(amount);
					return tx(async (t) => {
						await t.run`insert into taken (trip, amount) values (${trip}, ${amount})`;
						return { price };
					});
				},
				release: async ({ trip }) => {
					work.release();
					await tx((t) => t.run`delete from taken where trip = ${trip}`);
				},
			},
		})),
	);
	const agency = service(Agency, { needs, migrations: [] }, ({ call, saga }) => ({
		commands: {
			book: ({ amount, isRejected }, { commandId: trip, errors }) =>
				saga(async (s) => {
					let sum = 0;
					for (const name of steps) {
						const { price } = callsServices
							? await s.step(name, () => call[name].take({ trip, amount }), {
									compensate: () => call[name].release({ trip }),
								})
							: await s.step(name, () => ({ price: work.take(amount) }), {
									compensate: () => work.release(),
								});
						sum += price;
					}
					if (isRejected) throw errors.rejected({});
					return { price: sum };
				}),
		},
	}));
	const fleet = await runWithScratch(app('trips', [agency, ...suppliers]), scratch);
	const client = fleet.client(Agency);
	return {
		book: async (idempotencyKey, trip) => {
			const booked = await client.try.book(trip, { idempotencyKey, timeoutMs });
			return booked.ok ? booked.value.price : undefined;
		},
		close: async () => fleet[Symbol.asyncDispose](),
	};
}
