import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { Sleeper } from './contracts.ts';

const INSTANCE = 'sleeper-1';

/** One machine calls the only instance of a service, which fails in one way after another. */
export const spared: Simulation = simulation(
	'callers spare an instance that fails',
	import.meta.resolve('./app.ts'),
	{ instances: 1, clients: 1, faults: 'none', forMs: 200_000 },
	async (world) => {
		for (const part of [hastyCallers, oneProbe, retriesInBudget, backAtOnce]) {
			await world.retry(() => world.client(Sleeper).sleep({ ms: 0 }));
			await part(world);
			// The breaker and the budget forget this part.
			await world.sleep(20_000);
		}
	},
);

/** Begins calls in one turn, each of which takes `ms`. Returns the errors of those that fail. */
async function burst(
	world: World,
	calls: number,
	ms: number,
	timeoutMs = 5_000,
): Promise<readonly Error[]> {
	const sleeper = world.client(Sleeper);
	const ends = await Promise.allSettled(
		Array.from({ length: calls }, () => sleeper.sleep({ ms }, { timeoutMs })),
	);
	return ends.flatMap((end) => (end.status === 'rejected' ? [end.reason] : []));
}

async function hastyCallers(world: World): Promise<void> {
	assert.equal((await burst(world, 30, 200, 5)).length, 30);
	assert.deepEqual(await burst(world, 1, 0, 500), [], 'hasty callers have opened the breaker');
}

async function oneProbe(world: World): Promise<void> {
	await burst(world, 30, 3_000, 2_000);
	await world.sleep(1_100);
	// The probe outlasts all retries of the others.
	const rejected = await burst(world, 10, 3_000);
	assert.equal(rejected.length, 9, 'one call probes');
}

/** A connection breaks under 300 calls, after so many responses that the breaker stays closed. */
async function retriesInBudget(world: World): Promise<void> {
	await burst(world, 400, 0);
	const ended = burst(world, 300, 1_000);
	await world.sleep(500);
	world.faults.reset('client-1', INSTANCE);
	const errors = await ended;
	assert.equal(300 - errors.length, Math.ceil(701 / 5), 'a fifth of all calls is retried');
	assert.match(String(errors[0]), /at sleeper-1:\d+ with FLOTILLA_CONNECTION_LOST/);
}

async function backAtOnce(world: World): Promise<void> {
	world.faults.crash(INSTANCE);
	for (let count = 0; count < 5; count++) await burst(world, 1, 0);
	world.faults.restart(INSTANCE);
	await world.sleep(500);
	assert.deepEqual(await burst(world, 1, 0, 400), [], 'the instance is back, but gets no call');
}
