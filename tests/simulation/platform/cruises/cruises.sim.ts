import assert from 'node:assert/strict';
import { simulation } from '@flotilla/simulator';
import { Cruises, legs } from './app.ts';

export const cruises = simulation(
	'a cruise hears every signal, and keeps only the berths of finished legs',
	import.meta.resolve('./app.ts'),
	{ instances: 2, forMs: 6_000 },
	async (world) => {
		const client = world.client(Cruises);
		const later = async <T>(call: () => Promise<T>): Promise<T> => {
			await world.sleep(world.random.next() ** 2 * 2_000);
			return world.retry(call);
		};
		await world.times(8, async (number) => {
			const id = `cruise-${number}`;
			const clear = (leg: number) =>
				later(() => client.clear({ id }, { idempotencyKey: `${id} ${leg}` }));
			const [outcome] = await Promise.all([
				clear(1),
				clear(2),
				later(() => client.order({ id })),
				number % 2 === 0 && later(() => client.cancel({ id })),
			]);
			world.sometimes('a signal comes before its saga', outcome === 'early');
		});
		world.eventually('every cruise has ended', () => {
			assert.deepEqual(
				world.rows('cruises')`select id from flotilla_sagas where state <> 'ended'`,
				[],
			);
			const sailed = world.rows(
				'cruises',
			)`select id, run, outcome from flotilla_sagas where parent is null`;
			for (const { id, run, outcome } of sailed) {
				const isCancelled = String(outcome).includes('cancelled');
				world.sometimes('a cruise is cancelled', isCancelled);
				const booked = world.rows('berths')`select leg from berths where id = ${String(id)}`;
				assert.equal(booked.length, isCancelled ? Number(run) - 1 : legs, `the berths of ${id}`);
			}
		});
	},
);

export const busy = simulation(
	'a busy instance resumes the sagas whose commits it has not heard of',
	import.meta.resolve('./app.ts'),
	{ instances: 2, forMs: 8_000, faults: ['database.commit-unknown'] },
	async (world) => {
		const client = world.client(Cruises);
		// No instance is idle for long enough to release its lease, which would let the other one take its sagas.
		for (let number = 0; number < 50; number++) {
			await world.retry(() => client.order({ id: `cruise-${number}` }));
			await world.sleep(400);
		}
		const stuck = world.rows('cruises')`
			select id from flotilla_sagas
			where state = 'running' and began_at_ms < (select max(began_at_ms) - 10000 from flotilla_sagas)`;
		assert.deepEqual(stuck, []);
	},
);
