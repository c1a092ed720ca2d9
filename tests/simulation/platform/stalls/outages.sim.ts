import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { Clerk } from './contracts.ts';
import { assertPrompt, steadyCalls } from './steady-calls.ts';

const app = import.meta.resolve('./app.ts');
const instances = { diary: 2, echo: 1, clerk: 1 };
const options = { instances, clients: 1, faults: 'none', forMs: 300_000 } as const;

/** A breaker begins a probe at least every 2 s, and the breaker of the level above needs 1 s more. */
const RECOVERY_MS = 3_000;

/** The ways in which a database is unavailable. Each returns a function that brings it back. */
const outages: readonly ((world: World, forMs: number) => () => void)[] = [
	({ faults }) => {
		faults.crash('db-diary');
		return () => faults.restart('db-diary');
	},
	(world) => world.faults.partition(['db-diary'], world.instances('diary')).rejoin,
];

/** Calls pass through two services, so the breakers of two processes may open. */
async function recovers(world: World, outageMs: number): Promise<void> {
	const clerk = world.client(Clerk);
	await world.retry(() => clerk.forward({ id: 'first' }));
	const forMs = outageMs + world.random.next() * 2_000;
	const backAtMs = world.nowMs() + 1_000 + forMs;
	const outage = world.sleep(1_000).then(async () => {
		const end = outages[world.seed % outages.length]?.(world, forMs);
		await world.sleep(forMs);
		end?.();
	});
	const pace = { forMs: forMs + 9_000, everyMs: 100 };
	const calls = await steadyCalls(world, pace, (id) => clerk.forward({ id }, { timeoutMs: 2_000 }));
	await outage;
	const later = calls.filter(({ beganMs }) => beganMs > backAtMs + RECOVERY_MS);
	assertPrompt(later, 200, `calls after the return of the database at ${Math.round(backAtMs)} ms`);
}

export const brief: Simulation = simulation(
	'calls succeed soon after a database was unavailable for five seconds',
	app,
	options,
	(world) => recovers(world, 5_000),
);

export const long: Simulation = simulation(
	'calls succeed soon after a database was unavailable for a minute',
	app,
	{ ...options, registry: 'database' },
	(world) => recovers(world, 60_000),
);
