import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { scanned } from './contracts.ts';

const PARCELS = 3;
const STEPS = 10;
const app = import.meta.resolve('./app.ts');

/** Scans come in through an inbound connector and leave through an outbound connector, among duplicates and garbage. */
async function scans(world: World): Promise<void> {
	const { broker, random } = world;
	let garbage = 0;
	world.always('each scan takes effect once, in order', 'tracking', (rows) => {
		assert.deepEqual(rows`select parcel, step from scans where step <> place`, []);
	});
	let cursor = 0;
	world.always('the cursor of the inbound connector never moves back', 'carrier', (rows) => {
		const place = Number(rows`select place from feed_cursors`[0]?.place ?? 0);
		assert.ok(place >= cursor, `from ${cursor} to ${place}`);
		cursor = place;
	});
	world.eventually('partners get each scan, in order and under one id', () => {
		const copies = broker.messages('parcels').map((text) => JSON.parse(text));
		const events = [...new Map(copies.map((event) => [event.id, event.data])).values()];
		assert.equal(events.length, PARCELS * STEPS);
		for (const own of Map.groupBy(events, ({ parcel }) => parcel).values()) {
			assert.deepEqual(
				own.map(({ step }) => step),
				[...own.keys()],
			);
		}
		world.sometimes(
			'the outbound connector publishes an event twice',
			copies.length > events.length,
		);
	});
	world.eventually('the inbound connector keeps each bad message', () => {
		assert.equal(world.rows('carrier')`select place from feed_rejected`.length, garbage);
	});
	const outage = loseBroker(world);
	await world.times(PARCELS, async (number) => {
		for (let step = 0; step < STEPS; step++) {
			await world.sleep(random.next() * 4_000);
			broker.publish('carrier.scans', scanned(`p${number}`, step));
			if (random.next() < 0.2) broker.publish('carrier.scans', scanned(`p${number}`, 0));
			if (random.next() < 0.9) continue;
			broker.publish('carrier.scans', ++garbage % 2 ? '{' : scanned(`p${number}`, 'none'));
		}
	});
	await outage;
}

async function loseBroker(world: World): Promise<void> {
	await world.sleep(world.random.next() * 15_000);
	const clients = new Set([...world.instances('carrier'), ...world.instances('partners')]);
	const partition = world.faults.partition([world.broker.machine], [...clients]);
	await world.sleep(world.random.next() * 12_000);
	partition.rejoin();
}

export const fleet: Simulation = simulation('scans pass through a broker', app, {}, scans);

export const oneProcess: Simulation = simulation(
	'scans pass through a broker and one process',
	app,
	{ instances: 'one process' },
	scans,
);
