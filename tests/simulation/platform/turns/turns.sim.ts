import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { East, Teller } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const calm = { faults: 'none', forMs: 120_000 } as const;
const patient = { timeoutMs: 60_000 };
const callers = 6;
/**
 * The farthest machines are 40 ms apart. If transfers were much quicker than that, any number of them could end
 * while a call is still on its way to the line.
 */
const holdMs = 40;

/** Makes transfers, and counts how many others end while each call waits. */
class Counter {
	transfers = 0;
	mostOvertaken = 0;
	/** Transfers up to this number do not count as overtaking. */
	excused = 0;
	readonly #world: World;

	constructor(world: World) {
		this.#world = world;
	}

	async watch(call: Promise<unknown>): Promise<void> {
		const before = this.transfers;
		await call;
		this.mostOvertaken = Math.max(
			this.mostOvertaken,
			this.transfers - Math.max(before, this.excused),
		);
	}

	async transferWhile(isWanted: () => boolean): Promise<void> {
		const teller = this.#world.client(Teller);
		while (isWanted()) {
			await this.watch(teller.transfer({ order: ['east', 'west'], holdMs }, patient));
			this.transfers++;
		}
	}

	/** In a strict line, each of the other callers passes once. The ways to the line and back take different times. */
	assertFair(): void {
		assert.ok(this.mostOvertaken <= 2 * callers, `${this.mostOvertaken} transfers passed one call`);
	}
}

function assertSums(world: World, east: number, west: number): void {
	world.eventually('each change counts once', () => {
		const sums = ['east', 'west'].map((name) => world.rows(name)`select n from sums`[0]?.n);
		assert.deepEqual(sums, [east, west]);
	});
}

async function takeTurns(world: World): Promise<void> {
	const counter = new Counter(world);
	const isWanted = (): boolean => counter.transfers < 30;
	let writes = 0;
	await Promise.all([
		world.times(callers, () => counter.transferWhile(isWanted)),
		world.times(2, async () => {
			for (; isWanted(); writes++)
				await counter.watch(world.client(East).change(undefined, patient));
		}),
	]);
	counter.assertFair();
	assertSums(world, counter.transfers + writes, counter.transfers);
}

export const onMembers: Simulation = simulation(
	'callers of atomic and other writers take turns on three members',
	app,
	{ ...calm, replicated: true },
	takeTurns,
);

export const inOneProcess: Simulation = simulation(
	'callers of atomic and other writers take turns in one process',
	app,
	{ ...calm, instances: 'one process' },
	takeTurns,
);

/** Each member stalls for longer than an election takes, so the leader changes at least once. */
export const newLeader: Simulation = simulation(
	'callers of atomic take turns under a new leader',
	app,
	{ ...calm, replicated: true },
	async (world) => {
		const counter = new Counter(world);
		let isStalling = true;
		const transfers = world.times(callers, () => counter.transferWhile(() => isStalling));
		for (const member of world.instances('east')) {
			const before = counter.transfers;
			while (counter.transfers < before + 2 * callers) await world.sleep(20);
			// The callers of the stalled member cannot be served.
			counter.excused = Infinity;
			world.faults.pause(member, 1_500);
			await world.sleep(1_500);
			counter.excused = counter.transfers;
		}
		isStalling = false;
		await transfers;
		counter.assertFair();
		assertSums(world, counter.transfers, counter.transfers);
	},
);

export const oppositeOrders: Simulation = simulation(
	'callers of atomic in opposite orders give up without an effect, and the line moves again',
	app,
	{ ...calm, replicated: true },
	async (world) => {
		const outcomes = await Promise.allSettled(
			Array.from({ length: 4 }, (_, caller) =>
				world
					.client(Teller)
					.transfer({ order: caller % 2 === 0 ? ['east', 'west'] : ['west', 'east'] }, patient),
			),
		);
		const failures = outcomes.filter((one) => one.status === 'rejected');
		for (const { reason } of failures) assert.equal(reason.effect, 'none');
		const counter = new Counter(world);
		await world.times(callers, () => counter.transferWhile(() => counter.transfers < callers));
		counter.assertFair();
		const transfers = counter.transfers + outcomes.length - failures.length;
		assertSums(world, transfers, transfers);
	},
);
