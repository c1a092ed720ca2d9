import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { isFlotillaError } from 'flotilla';
import { scanned } from '../parcels/contracts.ts';
import { assertAgreement, assertOwnAgreement } from './agreement.ts';
import { Audit, Orders } from './contracts.ts';
import { Turns } from './locking.ts';

const app = import.meta.resolve('./app.ts');
const forMs = 8_000;

export const rewinds: Simulation = simulation(
	'nothing later is lost when a database goes back in time',
	app,
	{ forMs, instances: { orders: 2, audit: 1 }, faults: 'none' },
	shop,
);

export const amongFaults: Simulation = simulation(
	'the same among other faults',
	app,
	{ forMs, instances: { orders: 2, audit: 2 } },
	shop,
);

/** The subscriber's own database may lose effects too, so only the emitter's features are compared. */
export const atRandom: Simulation = simulation(
	'a service agrees with itself after its database went back at any moment',
	app,
	{ forMs, instances: { orders: 2, audit: 1 }, faults: ['database.*', 'database.rewind'] },
	async (world) => {
		await world.times(3, async (number) => {
			for (const round of 'ab') await order(world, `${round}${number}`);
		});
		await world.healed();
		await soon(world, () => assertOwnAgreement(world));
	},
);

/** An instance with slow statements looks for jobs only once a minute. */
export const busy: Simulation = simulation(
	'a busy instance repeats at once a job whose end its database has lost',
	app,
	{ forMs: 60_000, instances: 1, faults: 'none' },
	async (world) => {
		const jobs = () => world.rows('orders')`select worker from flotilla_jobs`;
		const packed = () => world.rows('orders')`select 1 from steps where id = 'kept packed'`.length;
		const stutter = async (seconds: number): Promise<void> => {
			for (let count = 0; count < seconds * 2; count++) {
				world.faults.pause('orders-1', 499);
				await world.sleep(500);
			}
		};
		await place(world, 'kept', 'c0');
		while (!jobs()[0]?.worker) await world.sleep(10);
		assert.equal(packed(), 0);
		const standby = world.faults.detachStandby('db-orders');
		while (jobs().length > 0) await world.sleep(100);
		await stutter(10);
		standby.promote();
		await stutter(30);
		await world.sleep(5_000);
		assert.equal(packed(), 1);
	},
);

export const locking: Simulation = simulation(
	'a lock whose grant was lost passes no fence',
	import.meta.resolve('./locking.ts'),
	{ instances: 2, faults: 'none' },
	async (world) => {
		const turns = world.client(Turns);
		const first = turns.take({ name: 'first', forMs: 2_000 });
		await world.sleep(500);
		const second = assert.rejects(turns.take({ name: 'second', forMs: 4_000 }));
		await world.sleep(500);
		const standby = world.faults.detachStandby('db-turns');
		await first;
		await world.sleep(1_000);
		standby.promote();
		await second;
		assert.deepEqual(world.rows('turns')`select name from turns`, []);
	},
);

export const connector: Simulation = simulation(
	'an inbound connector reads the messages again that its database has lost',
	import.meta.resolve('../parcels/app.ts'),
	{ faults: 'none' },
	async (world) => {
		const stored = () => world.rows('carrier')`select 1 from flotilla_log`.length;
		const publish = (step: number) => world.broker.publish('carrier.scans', scanned('p', step));
		// With an odd seed, even the row of the cursor is lost.
		const kept = (world.seed + 1) % 2;
		if (kept > 0) publish(0);
		while (stored() < kept) await world.sleep(100);
		const standby = world.faults.detachStandby('db-carrier');
		publish(kept);
		while (stored() <= kept) await world.sleep(100);
		standby.promote();
		const later = Number(world.seed % 4 < 2);
		if (later > 0) publish(kept + 1);
		world.eventually('it has each message', () => assert.equal(stored(), kept + 1 + later));
	},
);

async function soon(world: World, check: () => Promise<unknown>): Promise<unknown> {
	for (let attempt = 1; attempt < 60; attempt++) {
		try {
			return await check();
		} catch {
			await world.sleep(2_000);
		}
	}
	return check();
}

async function shop(world: World): Promise<void> {
	const streamed: string[] = [];
	const following = follow(world, streamed);
	await Promise.all([world.times(3, (number) => order(world, `c${number}`)), failOver(world)]);
	await world.healed();
	await place(world, 'last', 'c0');
	await following;
	await soon(world, async () =>
		assert.deepEqual(streamed.toSorted(), await assertAgreement(world), 'the stream'),
	);
}

async function order(world: World, customer: string): Promise<void> {
	for (let count = 0; count < 10; count++) {
		await world.sleep(world.random.next() * 1_000);
		await place(world, `${customer}-${count}`, customer);
	}
}

function place(world: World, id: string, customer: string): Promise<unknown> {
	return world.retry(() => world.client(Orders).place({ id, customer }, { idempotencyKey: id }));
}

/** Loses commits twice. Sometimes an instance of the emitter restarts, or the follower sleeps until the log has grown. */
async function failOver(world: World): Promise<void> {
	const { faults, random } = world;
	for (let count = 0; count < 2; count++) {
		await world.sleep(random.next() * 1_500);
		const standby = faults.detachStandby('db-orders');
		await world.sleep(random.next() * 1_500);
		if (random.next() < 0.3) faults.stop('orders-1');
		if (random.next() < 0.5) faults.pause('audit-1', 3_000);
		standby.promote();
	}
}

/** Keeps the orders of the log in `ids`, and begins again when its token has expired. */
async function follow(world: World, ids: string[]): Promise<void> {
	let after: string | undefined;
	while (ids.at(-1) !== 'last') {
		try {
			for await (const { token, data } of world.client(Audit).follow({ after })) {
				after = token;
				ids.push(data.id);
				if (data.id === 'last') break;
			}
		} catch (error) {
			if (isFlotillaError(error, 'FLOTILLA_POSITION_EXPIRED')) [after, ids.length] = [undefined, 0];
			else await world.sleep(200);
		}
	}
}
