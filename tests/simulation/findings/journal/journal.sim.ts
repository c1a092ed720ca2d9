import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { Journal } from './contracts.ts';

/** Several clients write concurrently, and one reads the new entries after each write. */
export const journal: Simulation = simulation(
	'a journal is read to its end',
	import.meta.resolve('./app.ts'),
	{ instances: 2, forMs: 10_000 },
	async (world) => {
		let written = 0;
		world.eventually('every entry is read', () => {
			const entries = world.rows('journal')`select id, is_read from entries`;
			assert.equal(entries.length, written);
			assert.deepEqual(
				entries.filter((entry) => entry.is_read === 0),
				[],
			);
		});
		await world.times(4, async (writer) => {
			const client = world.client(Journal);
			for (let count = 1; count <= 10; count++) {
				await world.sleep(world.random.next() * 20);
				const id = `${writer}-${count}`;
				await world.retry(() => client.write({ id }, { idempotencyKey: id }));
				written++;
				await world.retry(() => client.read(undefined, { idempotencyKey: `read ${id}` }));
			}
		});
	},
);
