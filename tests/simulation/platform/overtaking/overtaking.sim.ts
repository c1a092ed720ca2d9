import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { Copies, Notes } from './contracts.ts';

/** A slow statement lies between the positions of a transaction and its commit, and a failed commit leaves a gap. */
export const overtaking: Simulation = simulation(
	'no reader skips an event that was overtaken',
	import.meta.resolve('./app.ts'),
	{
		instances: { notes: 3, copies: 1 },
		faults: [
			'database.slow-statement',
			'database.serialization-failure',
			'database.commit-unknown',
		],
		forMs: 120_000,
	},
	async (world) => {
		const [notes, copies] = [world.client(Notes), world.client(Copies)];
		const committed = new Set<unknown>();
		world.always('the log only grows', 'notes', (read) => {
			const rows = read`select position from flotilla_log where position is not null order by position`;
			const firstNew = rows.findIndex(({ position }) => !committed.has(position));
			world.sometimes('a lower position commits later', firstNew >= 0 && firstNew < committed.size);
			for (const { position } of rows) committed.add(position);
			assert.equal(rows.length, committed.size);
		});
		await world.times(6, async (writer) => {
			for (let round = 0; round < 10; round++) {
				const id = `${writer}.${round}`;
				const options = { idempotencyKey: id };
				if (writer < 2) {
					await world.retry(() => notes.pin({ id }, options));
					continue;
				}
				const { token } = await world.retry(() => notes.add({ id }, options));
				if (round % 5 < 4) continue;
				const projected = await world.retry(() => copies.projected({ after: token }));
				assert.equal(projected.filter((one) => one.id.startsWith(`${writer}.`)).length, round + 1);
			}
		});
		world.eventually('the subscriber has every note, and the last pin', () => {
			const stateOf = (name: string) =>
				world.rows(name)`select id from notes union all select 'pin ' || id from board order by 1`;
			assert.deepEqual(stateOf('copies'), stateOf('notes'));
		});
	},
);
