import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { Teller } from './contracts.ts';

const app = import.meta.resolve('./app.ts');

/** Timeouts are multiples of the time of one transfer, because the speed of the network and the disks depends on the seed. */
const transfersPerTimeout = 16;

function transfer(world: World, timeoutMs: number): Promise<unknown> {
	return world.client(Teller).transfer({ order: ['east', 'west'] }, { timeoutMs });
}

/** Measures the interval between two transfers while a few patient callers keep the members busy. */
async function measureTransferMs(world: World): Promise<number> {
	const [callers, rounds] = [6, 3];
	const startMs = Date.now();
	await world.times(callers, async () => {
		for (let round = 0; round < rounds; round++) await transfer(world, 60_000);
	});
	return (Date.now() - startMs) / (callers * rounds);
}

async function overload(world: World): Promise<void> {
	const timeoutMs = Math.ceil(transfersPerTimeout * (await measureTransferMs(world)));
	const startMs = Date.now();
	const timeoutsPassed = (): number => (Date.now() - startMs) / timeoutMs;
	let successes = 0;
	await world.times(4 * transfersPerTimeout, async () => {
		while (timeoutsPassed() < 3) {
			try {
				await transfer(world, timeoutMs);
				// The first callers find an empty line.
				if (timeoutsPassed() > 1) successes++;
			} catch {
				await world.sleep((timeoutMs * world.random.next()) / 2);
			}
		}
	});
	const capacity = 2 * transfersPerTimeout;
	assert.ok(
		successes >= capacity / 4,
		`only ${successes} of ${capacity} possible transfers succeeded`,
	);
	world.eventually('each transfer changes both ledgers or neither', () => {
		const [east, west] = ['east', 'west'].map((name) => world.rows(name)`select n from sums`);
		assert.deepEqual(east, west);
	});
}

// These seeds have a fast network, so timeouts are short. Not every seed has a bound: one member may be much further away.
for (const seed of [4, 5]) {
	test(`callers of atomic succeed when far more arrive than the members can serve, seed ${seed}`, async () => {
		const options = { seed, faults: 'none', forMs: 120_000, replicated: true } as const;
		const { failures } = await simulate(app, options, overload);
		assert.deepEqual(failures, []);
	});
}
