import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { Prices } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const instances = { prices: 2, shelves: 3 };
const LISTENERS = instances.prices + instances.shelves;

/** Checks each event that a process hears. Returns a function that changes a price and counts those that heard it. */
function witness(world: World): (minor: number) => Promise<number> {
	const heard = new Map<string, Set<string>>();
	world.double('https://witness.example', ({ url }) => {
		const [, listener = '', sku = ''] = new URL(url).pathname.split('/');
		const rows = world.rows('prices')`select sku from prices where sku = ${sku}`;
		assert.equal(rows.length, 1, `${sku} was heard, but not committed`);
		assert.ok(!heard.get(sku)?.has(listener), `a process heard ${sku} twice`);
		heard.get(sku)?.add(listener);
		return new Response();
	});
	world.always(
		'the log stays empty',
		'prices',
		(rows) => rows`select id from flotilla_log`.length === 0,
	);
	return async (minor) => {
		const [sku, listeners] = [`sku-${heard.size}`, new Set<string>()];
		heard.set(sku, listeners);
		await world.retry(() =>
			world.client(Prices).try.change({ sku, minor }, { idempotencyKey: sku }),
		);
		await world.sleep(1_500);
		return listeners.size;
	};
}

export const underFaults: Simulation = simulation(
	'every instance hears a price at most once',
	app,
	{ instances },
	async (world) => {
		const change = witness(world);
		world.eventually('all instances hear again', async () => (await change(1)) === LISTENERS);
		for (let round = 0; round < 15; round++) {
			const [heard] = await Promise.all([change(1), change(-1)]);
			world.sometimes('an instance misses a price', heard < LISTENERS);
		}
	},
);

export const withoutFaults: Simulation = simulation(
	'without faults every instance hears every price',
	app,
	{ instances, faults: 'none', registry: 'database', forMs: 5_000 },
	async (world) => {
		const change = witness(world);
		// The registry reports new instances at intervals.
		await world.sleep(3_000);
		for (let round = 0; round < 4; round++) assert.equal(await change(1), LISTENERS);
	},
);
