import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { Desk } from './contracts.ts';

const GREETERS = 200;
const CHANGES = 150;
const CALLS = 2_000;
/** A silent instance costs a call a second. Two in a row are rare, because silence speaks against an instance. */
const LATE_MS = 4_000;

/** Greeters come and go, and the registry stalls for a while. No guest notices more than a delay. */
export const crowd: Simulation = simulation(
	'200 instances come and go',
	import.meta.resolve('./app.ts'),
	{
		instances: { greeter: GREETERS, desk: 1 },
		clients: 1,
		registry: 'database',
		faults: 'none',
		forMs: 60_000,
	},
	async (world) => {
		const desk = world.client(Desk);
		const greetings = new Map<string, number>();
		const greet = async (): Promise<void> => {
			const beganMs = world.nowMs();
			const { by } = await desk.greet();
			assert.ok(world.nowMs() - beganMs < LATE_MS, `a guest waited since ${beganMs} ms`);
			greetings.set(by, (greetings.get(by) ?? 0) + 1);
		};

		let isOpen = true;
		const guests = world.times(20, async () => {
			for (; isOpen; await world.sleep(world.random.next() * 200)) await greet();
		});
		const greeters = world.instances('greeter');
		const unavailable = new Set<string>();
		for (let change = 0; change < CHANGES; change++) {
			await world.sleep(world.random.next() * 200);
			if (change === CHANGES / 5) world.faults.pause('db-flotilla-registry', 8_000);
			const greeter = greeters[Math.floor(world.random.next() * GREETERS)] as string;
			const how = (['stop', 'crash', 'powerLoss'] as const)[Math.floor(world.random.next() * 3)];
			if (unavailable.delete(greeter)) world.faults.restart(greeter);
			else if (how === 'stop') world.faults.stop(greeter);
			else if (how !== undefined) {
				unavailable.add(greeter);
				world.faults[how](greeter);
			}
		}
		isOpen = false;
		await guests;

		// The leases of unavailable greeters expire.
		await world.sleep(10_000);
		greetings.clear();
		await world.times(20, async () => {
			for (let call = 0; call < CALLS / 20; call++) await greet();
		});
		const present = greeters.filter((greeter) => !unavailable.has(greeter));
		const known = await desk.greeters();
		assert.deepEqual(
			known.map(({ endpoint }) => endpoint.split(':')[0]).sort(),
			present.toSorted(),
			'departed instances are forgotten, and all others known',
		);
		assert.ok(
			known.every(({ breaker }) => breaker === 'closed'),
			'no breaker is left open',
		);
		// The desk prefers near zones, by a margin that depends on the seed. Within one, two choices at most double a share.
		const [busiest = '', most = 0] =
			[...greetings].sort((left, right) => right[1] - left[1])[0] ?? [];
		const neighbors = present.filter((greeter) => zoneOf(greeter) === zoneOf(busiest));
		const ofZone = neighbors.reduce((sum, greeter) => sum + (greetings.get(greeter) ?? 0), 0);
		assert.ok(
			most < (2.5 * ofZone) / neighbors.length,
			`a greeter had ${most} of the ${ofZone} guests of its zone`,
		);
	},
);

/** The simulator places the instances of a service in three zones in turn. */
function zoneOf(greeter: string): number {
	return Number(greeter.split('-').at(-1)) % 3;
}
