import assert from 'node:assert/strict';
import { checkConvergence } from '@flotilla/checkers';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import type { FaultName } from 'flotilla/engine';
import { faults } from 'flotilla/internal';
import { Guests } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
/** The successor of a twin has an empty disk, and a write is safe only while the disk of its instance lasts. */
const keepingDisks = Object.keys(faults).filter((name) => name !== 'process.twin') as FaultName[];
const GUESTS = 40;

/** Asks until all instances have responded. Throws unless they agree, and have all these guests. */
async function agreed(world: World, guests: readonly string[]) {
	const looks = await Promise.all(Array.from({ length: 12 }, () => world.client(Guests).look()));
	assert.equal(new Set(looks.map(({ process }) => process)).size, world.instances('guests').length);
	const replicas = looks.map(({ process, ...state }) => ({
		replica: process,
		state: JSON.stringify(state),
		updates: new Set(state.present),
	}));
	assert.deepEqual(checkConvergence(replicas, guests), { verdict: 'ok' });
	return looks[0] ?? assert.fail();
}

async function comeAndGo(world: World): Promise<void> {
	let runs = 0;
	world.double('https://witness.example', () => new Response(`${++runs}`));
	const names = Array.from({ length: GUESTS }, (_, number) => `guest-${number}`);
	await world.times(GUESTS, async (number) => {
		await world.sleep(world.random.next() * 30_000);
		await world.retry(() => world.client(Guests).arrive({ name: `guest-${number}` }));
		const { arrivals } = await world.retry(() => world.client(Guests).look());
		assert.ok(arrivals <= runs, `${arrivals} arrivals were counted, but there were ${runs}`);
	});
	world.eventually('all instances have every acknowledged arrival', async () => {
		const { arrivals } = await agreed(world, names);
		assert.ok(GUESTS <= arrivals && arrivals <= runs, `${arrivals} arrivals in ${runs} runs`);
	});
}

export const underFaults: Simulation = simulation(
	'CRDTs converge',
	app,
	{ instances: 3, faults: keepingDisks },
	comeAndGo,
);

export const inOneProcess: Simulation = simulation(
	'CRDTs outlast their only process',
	app,
	{ instances: 'one process', faults: keepingDisks },
	comeAndGo,
);

export const apart: Simulation = simulation(
	'CRDTs take writes on both sides of a partition',
	app,
	{ instances: 3, faults: 'none', forMs: 60_000 },
	async (world) => {
		world.double('https://witness.example', () => new Response());
		const [left, right] = [
			world.client(Guests, { on: 'client-1' }),
			world.client(Guests, { on: 'client-2' }),
		];
		for (const name of ['ada', 'bob', 'dan']) await left.arrive({ name });
		await world.sleep(11_000);
		world.faults.partition(['client-1', 'guests-1'], ['client-2', 'guests-2', 'guests-3']);
		// The connections end, so that only the digests can repair.
		await world.sleep(35_000);
		for (const name of ['ada', 'bob']) await left.leave({ name });
		await left.arrive({ name: 'cy' });
		// Both sides remove, because either may be the first to repair.
		await right.leave({ name: 'dan' });
		await right.arrive({ name: 'bob' });
		assert.deepEqual((await left.look()).present, ['cy', 'dan']);
		assert.deepEqual((await right.look()).present, ['ada', 'bob']);
		// The differences wait for connections, and must get lost.
		await world.sleep(5_000);
		world.eventually('a removal stays, unless the guest came again concurrently', async () => {
			const { present, arrivals } = await agreed(world, []);
			assert.deepEqual({ present, arrivals }, { present: ['bob', 'cy'], arrivals: 5 });
		});
	},
);
