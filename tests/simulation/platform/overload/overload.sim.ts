import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { isFlotillaError } from 'flotilla';
import { Archive } from './contracts.ts';

const floodMs = 12_000;

interface Outcome {
	readonly id: string;
	readonly sentMs: number;
	readonly tookMs: number;
	readonly isStored: boolean;
}

/** One tenant sends several times as many commands as a distant database can take, and another sends few. */
export const flooded: Simulation = simulation(
	'a flood of one tenant is rejected early, and spares the others',
	import.meta.resolve('./app.ts'),
	{ instances: 1, clients: 1, faults: 'none', forMs: 60_000 },
	async (world) => {
		const archive = world.client(Archive);
		await world.retry(() => archive.storeLater({ id: 'first job' }));
		world.setDistance(['archive-1'], ['db-archive'], 20);
		const startMs = world.nowMs();
		const [flood, calm] = await Promise.all([
			send(world, 'flood', 12),
			send(world, 'calm', 500),
			spareOtherWork(world),
		]);
		const rejected = flood.filter(({ isStored }) => !isStored);
		assert.ok(rejected.length > flood.length / 3, 'the flood is no overload');
		assert.ok(calm.filter(({ isStored }) => isStored).length >= 0.95 * calm.length);
		const late = (outcomes: readonly Outcome[]) =>
			outcomes.filter(({ sentMs }) => sentMs > startMs + 7_000);
		assert.ok(late(flood).every(({ tookMs }) => tookMs < 3_000));
		assert.ok(late(calm).every(({ isStored, tookMs }) => isStored && tookMs < 2_000));
		const stored = new Set(storedIds(world));
		assert.ok([...flood, ...calm].every(({ id, isStored }) => stored.has(id) === isStored));
	},
);

/** One tenant floods the reads of a distant database, first from commands and then from new streams. */
export const floodedReads: Simulation = simulation(
	'reads take turns, whichever kind of operation makes them',
	import.meta.resolve('./app.ts'),
	{ instances: 1, clients: 1, faults: 'none', forMs: 60_000 },
	async (world) => {
		const [flood, calm] = [archiveOf(world, 'flood'), archiveOf(world, 'calm')];
		await world.retry(() => calm.ping());
		world.setDistance(['archive-1'], ['db-archive'], 40);
		const entry = { id: 'any' };
		const floods = {
			commands: () => flood.check(entry),
			streams: async () => {
				for await (const _ of flood.follow(entry));
			},
		};
		for (const [kind, call] of Object.entries(floods)) {
			const errors: Promise<unknown>[] = [];
			for (let count = 0; count < 400; count++) {
				errors.push(call().catch((error: unknown) => error));
				await world.sleep(12);
			}
			const sentMs = world.nowMs();
			await calm.find(entry);
			assert.ok(world.nowMs() - sentMs < 2_000, `a query waited behind the ${kind}`);
			const ended = await Promise.all(errors);
			assert.ok(ended.some((error) => isFlotillaError(error, 'FLOTILLA_OVERLOADED')));
		}
	},
);

function archiveOf(world: World, tenant: string) {
	const principal = { issuer: 'test', subject: 'ada', scopes: [], tenant };
	return world.client(Archive, { principal });
}

/** Sends commands at an interval, whatever becomes of them. Each must succeed, or be rejected without an effect. */
async function send(world: World, tenant: string, intervalMs: number): Promise<Outcome[]> {
	const archive = archiveOf(world, tenant);
	const store = async (id: string): Promise<Outcome> => {
		const sentMs = world.nowMs();
		const error = await archive.store({ id }).catch((thrown: unknown) => thrown);
		if (error !== undefined && !isFlotillaError(error, 'FLOTILLA_OVERLOADED')) throw error;
		return { id, sentMs, tookMs: world.nowMs() - sentMs, isStored: error === undefined };
	};
	const outcomes: Promise<Outcome>[] = [];
	for (let count = 0; count < floodMs / intervalMs; count++) {
		outcomes.push(store(`${tenant} ${count}`));
		await world.sleep(intervalMs);
	}
	return Promise.all(outcomes);
}

/** In the midst of the flood, a query without the database does not wait, and a job succeeds at its first attempt. */
async function spareOtherWork(world: World): Promise<void> {
	const archive = world.client(Archive);
	await world.sleep(floodMs / 2);
	await archive.ping(undefined, { timeoutMs: 100 });
	await archive.storeLater({ id: 'job' });
	await world.sleep(4_000);
	assert.ok(storedIds(world).includes('job'));
}

function storedIds(world: World): readonly unknown[] {
	return world.rows('archive')`select id from entries`.map(({ id }) => id);
}
