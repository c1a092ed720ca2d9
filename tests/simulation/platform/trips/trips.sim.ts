import assert from 'node:assert/strict';
import { type Simulation, selectFaults, simulation, type World } from '@flotilla/simulator';
import { guideWithinMs, Trips } from './contracts.ts';

const app = import.meta.resolve('./app.ts');

/** Each trip has two seats and a payment, or nothing of all that. */
export const trips: Simulation = simulation(
	'a trip is booked as a whole or not at all',
	app,
	{ instances: 3 },
	async (world) => {
		const booked = new Map<string, number>();
		agree(world, booked, ['back', 'out']);
		await world.times(4, async (number) => {
			const client = world.client(Trips);
			const traveller = `traveller-${number}`;
			for (let count = 0; count < 5; count++) {
				await world.sleep(world.random.next() * 4_000);
				const id = `${traveller}-${count}`;
				const amount = 300;
				const result = await world.retry(() =>
					client.try.book({ id, traveller, amount }, { idempotencyKey: id }),
				);
				if (result.ok) booked.set(id, amount);
				world.sometimes('a trip is compensated', !result.ok);
				// A purse has enough for three trips.
				assert.equal(result.ok, count < 3, id);
			}
		});
	},
);

/** The same with trips that wait. A clock that jumps by an hour would make that too long or too short. */
export const guidedTrips: Simulation = simulation(
	'a trip has a guide, or is compensated',
	app,
	{ instances: 3, faults: selectFaults('all').filter((name) => name !== 'clock.jump') },
	async (world) => {
		const booked = new Map<string, number>();
		agree(world, booked, ['out']);
		await world.times(4, async (number) => {
			const client = world.client(Trips);
			const traveller = `traveller-${number}`;
			for (let count = 0; count < 3; count++) {
				await world.sleep(world.random.next() * 2_000);
				const id = `${traveller}-${count}`;
				const trip = { id, traveller, amount: 300 };
				const accepting = world
					.sleep(world.random.next() * 16_000)
					.then(() => world.retry(() => client.accept({ id, guide: 'gil' })));
				const result = await world.retry(() => client.try.guide(trip, { idempotencyKey: id }));
				if (result.ok) booked.set(id, trip.amount);
				world.sometimes('a trip has a guide', result.ok);
				world.sometimes('a trip has no guide', !result.ok);
				await accepting;
			}
		});
	},
);

/** Each guide accepts while the saga begins to wait. A missed signal would only count at the end of the wait. */
export const promptGuides: Simulation = simulation(
	'a signal wakes a saga that is about to wait',
	app,
	{ instances: { trips: 2, seats: 1, purses: 1 }, faults: 'none' },
	async (world) => {
		const client = world.client(Trips);
		const accept = async (id: string): Promise<void> => {
			await world.sleep(world.random.next() ** 2 * 30);
			await client.accept({ id, guide: 'gil' });
			await world.sleep(guideWithinMs / 2);
			const recorded = world.rows('trips')`select 1 from trips where id = ${id}`;
			assert.equal(recorded.length, 1, 'a saga sleeps although it has its signal');
		};
		const guides = new Map<unknown, Promise<void>>();
		world.always('a guide hears of each request', 'trips', (rows) => {
			for (const { id } of rows`select id from requests`) {
				if (!guides.has(id)) guides.set(id, accept(String(id)));
			}
		});
		await world.times(10, async (number) => {
			await world.sleep(number * 500);
			// The saga sleeps for 6 s, and on a slow link its steps take the rest of the usual 10 s.
			const trip = { id: `${number}`, traveller: `${number}`, amount: 300 };
			await client.guide(trip, { timeoutMs: 20_000 });
		});
		await Promise.all(guides.values());
	},
);

/** An instance stalls in the middle of its trips. When it resumes, another one has taken them over. */
export const pausedTrips: Simulation = simulation(
	'an instance that was paused has lost its trips',
	app,
	{ instances: { trips: 2, seats: 1, purses: 1 }, faults: 'none' },
	async (world) => {
		const booked = new Map<string, number>();
		agree(world, booked, ['back', 'out']);
		for (let round = 0; round < 4; round++) {
			// Trips wait for their seats when the instance stops.
			world.faults.pause('seats-1', 2_000);
			const booking = world.times(6, async (number) => {
				const id = `${round}-${number}`;
				const trip = { id, traveller: id, amount: 300 };
				await world.retry(() => world.client(Trips).book(trip, { idempotencyKey: id }));
				booked.set(id, trip.amount);
			});
			await world.sleep(500 + world.random.next() * 1_000);
			world.faults.pause(world.random.next() < 0.5 ? 'trips-1' : 'trips-2', DELAY_MS);
			await Promise.all([booking, world.sleep(DELAY_MS)]);
		}
	},
);

/** Longer than the lease of an instance, and shorter than the deadlines of its calls. */
const DELAY_MS = 9_000;

/** The process of a saga dies after every write to its journal: at once, or during the call that follows. */
export const crashingTrips: Simulation = simulation(
	'a trip survives a crash at every write to its journal',
	app,
	{ instances: 1, faults: 'none', forMs: 0, settleMs: 600_000 },
	async (world) => {
		const booked = new Map<string, number>();
		agree(world, booked, ['back', 'out']);
		const crashes = afterJournalWrites(world, () => {
			world.faults.crash('trips-1');
			world.faults.restart('trips-1');
		});
		const ok = world.random.next() < 0.5;
		await bookOne(world, booked, ok);
		await Promise.all(crashes);
		// The beginning, three calls and the end; and the record, or the decision and two compensations.
		assert.equal(crashes.length, ok ? 6 : 8);
	},
);

/** After every write to the journal, connections to the database break for a while: not even the failure can be recorded. */
export const unsavedTrips: Simulation = simulation(
	'a trip survives an outage of its database after every write to its journal',
	app,
	{ instances: 1, clients: 1, faults: 'none', forMs: 0, settleMs: 600_000 },
	async (world) => {
		const booked = new Map<string, number>();
		agree(world, booked, ['back', 'out']);
		const outages = afterJournalWrites(world, async () => {
			for (let count = 0; count < 200; count++) {
				world.faults.reset('trips-1', 'db-trips');
				await world.sleep(2);
			}
		});
		await bookOne(world, booked, world.seed % 2 === 0);
		await Promise.all(outages);
	},
);

/** Books a trip that succeeds, or one that is compensated. */
async function bookOne(world: World, booked: Map<string, number>, isCheap: boolean): Promise<void> {
	// A purse has enough for the cheap trip only.
	const trip = { id: 'trip', traveller: 'ada', amount: isCheap ? 300 : 1_300 };
	const { ok } = await world.retry(() =>
		world.client(Trips).try.book(trip, { idempotencyKey: trip.id }),
	);
	if (ok) booked.set(trip.id, trip.amount);
	assert.equal(ok, isCheap);
}

/** Strikes at once after each write, or a moment later. Returns a list that grows by a promise for each fault. */
function afterJournalWrites(world: World, strike: () => unknown): readonly Promise<void>[] {
	const faults: Promise<void>[] = [];
	const strikeSoon = async (): Promise<void> => {
		await world.sleep(world.random.next() < 0.5 ? 0 : world.random.next() * 20);
		await strike();
	};
	let last = '[]';
	world.always('a fault follows each write to the journal', 'trips', (rows) => {
		const journal = JSON.stringify(rows`
			select id, state from flotilla_sagas union select step, state from flotilla_saga_steps`);
		if (journal !== last) faults.push(strikeSoon());
		last = journal;
	});
	return faults;
}

/** Checks that seats, payments and trips agree with the responses in the end. */
function agree(world: World, booked: ReadonlyMap<string, number>, legs: readonly string[]): void {
	world.always('a trip is recorded once', 'trips', (rows) => {
		assert.deepEqual(rows`select id from trips group by id having count(*) > 1`, []);
	});
	world.eventually('no saga is left', () => {
		const left = world.rows('trips')`
			select id, state, error from flotilla_sagas where state <> 'ended'`;
		assert.deepEqual(left, []);
		const taken = world.rows('trips')`select id from flotilla_sagas where epoch > 1`;
		world.sometimes('another attempt resumes a saga', taken.length > 0);
	});
	world.eventually('seats, payments and trips agree', () => {
		const ids = [...booked.keys()].sort();
		const recorded = world.rows('trips')`select id from trips order by id`;
		const held = world.rows('seats')`select trip, leg from seats order by trip, leg`;
		const paid = world.rows('purses')`
			select trip, sum(amount) as amount from payments group by trip
			having sum(amount) <> 0 order by trip`;
		const textOf = (row: object): string => Object.values(row).join(' ');
		assert.deepEqual(recorded.map(textOf), ids);
		assert.deepEqual(
			held.map(textOf),
			ids.flatMap((trip) => legs.map((leg) => `${trip} ${leg}`)),
		);
		assert.deepEqual(
			paid.map(textOf),
			ids.map((trip) => `${trip} ${booked.get(trip)}`),
		);
	});
}
