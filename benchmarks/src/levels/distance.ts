import assert from 'node:assert/strict';
import { simulate, type World } from '@flotilla/simulator';
import type { Consistency } from 'flotilla';
import { median } from '../harness/statistics.ts';
import type { Observation } from '../harness/subject.ts';
import { Sums } from './app.ts';

/** Two ways, to each of which jitter adds a quarter on average. */
const DELAYS_IN_ROUND_TRIP = 2.5;

/** Simulates reads at one level, with members that are 1, 50 and 150 ms apart. */
export async function latencies(consistency: Consistency, reads: number): Promise<Observation> {
	const cells: Record<string, string> = {};
	const options = {
		seed: 1,
		replicated: true,
		clients: 3,
		faults: 'none',
		forMs: 300_000,
	} as const;
	const { failures } = await simulate(import.meta.resolve('./app.ts'), options, async (world) => {
		const members = world.instances('sums');
		const clients = members.map((member, index) => {
			const on = `client-${index + 1}`;
			world.setDistance([on], [member], 0.1 / DELAYS_IN_ROUND_TRIP);
			world.faults.partition([on], members.toSpliced(index, 1));
			return on;
		});
		for (const roundTripMs of [1, 50, 150]) {
			world.setDistance(members, members, roundTripMs / DELAYS_IN_ROUND_TRIP);
			const medians: number[] = [];
			for (const on of clients) medians.push(await medianMs(world, { on, consistency, reads }));
			cells[`${roundTripMs} ms apart`] =
				`${Math.min(...medians).toFixed(1)} to ${Math.max(...medians).toFixed(1)}`;
		}
		world.faults.heal();
	});
	assert.deepEqual(failures, []);
	return cells;
}

async function medianMs(
	world: World,
	{ on, consistency, reads }: { on: string; consistency: Consistency; reads: number },
): Promise<number> {
	const sums = world.client(Sums, { on });
	const samplesMs: number[] = [];
	for (let n = 0; n < reads; n++) {
		await sums.store({ n });
		const startMs = world.nowMs();
		assert.deepEqual(await sums.plus({ n: 0 }, { consistency }), { n });
		samplesMs.push(world.nowMs() - startMs);
	}
	return median(samplesMs);
}
