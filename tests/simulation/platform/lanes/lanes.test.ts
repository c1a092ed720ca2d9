import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SimulateOptions, simTests, simulate, type World } from '@flotilla/simulator';
import { adminClient, JobsAdmin, LanesAdmin } from 'flotilla/admin';
import { Desk, timeoutMs } from './contracts.ts';
import { order, orders, Probe } from './probe.ts';

simTests(import.meta.resolve('./lanes.sim.ts'), { seeds: 2, jobs: 1 });

const fleet = { instances: { desk: 3, studio: 1 } } as const;
const alone = { instances: 'one process' } as const;
const everywhere = {
	'in a fleet': fleet,
	'in one process': alone,
	'on replicated databases': { replicated: true },
} as const;

function scenario(
	name: string,
	layouts: Readonly<Record<string, Partial<SimulateOptions>>>,
	run: (probe: Probe, world: World) => Promise<void>,
): void {
	for (const [layout, options] of Object.entries(layouts)) {
		test(`${name}, ${layout}`, async () => {
			const all = {
				seed: 1,
				faults: 'none',
				forMs: 7_200_000,
				expectedErrors: ['the work has failed'],
				...options,
			} as const;
			const { failures } = await simulate(import.meta.resolve('./app.ts'), all, (world) =>
				run(new Probe(world), world),
			);
			assert.deepEqual(failures, []);
		});
	}
}

const inFleet = { 'in a fleet': fleet };
const inOneProcess = { 'in one process': alone };

async function restartAll(world: World, afterMs: number): Promise<void> {
	const machines = world.instances('desk');
	for (const machine of machines) world.faults.crash(machine);
	await world.sleep(afterMs);
	for (const machine of machines) world.faults.restart(machine);
}

scenario('all instances work on the jobs of one transaction', inFleet, async (probe, world) => {
	await world.sleep(2_000);
	await probe.enqueue(...orders(288, order('local', 'job', 300)));
	await probe.drained();
	assert.equal(probe.runs().length, 288);
	const shares = Object.values(Object.groupBy(probe.runs(), ({ machine }) => machine));
	const busiest = Math.max(...shares.map((runs) => runs?.length ?? 0)) / 288;
	assert.ok(busiest <= 0.45, `the busiest of 3 has run ${busiest} of them`);
});

scenario('a rate holds for all instances together', inFleet, async (probe) => {
	await probe.enqueue(...orders(20, order('paced', 'job')));
	await probe.drained();
	const tookMs = (probe.runs().at(-1)?.beganMs ?? 0) - (probe.runs()[0]?.beganMs ?? 0);
	assert.ok(tookMs > 3_700 && tookMs < 5_000, `${tookMs} ms`);
});

scenario(
	"one tenant's backlog takes neither all slots nor the turn of another",
	inFleet,
	async (probe) => {
		await probe.enqueue(...orders(12, order('fair', 'large', 500, { tenant: 'large' })));
		await probe.enqueue(...orders(2, order('fair', 'small', 500, { tenant: 'small' })));
		await probe.drained();
		assert.deepEqual([probe.mostAtOnce('large'), probe.mostAtOnce('')], [2, 4]);
		assert.ok(probe.names().indexOf('small 1') < 6);
	},
);

scenario(
	'a job that has timed out is retried only after its handler has returned',
	everywhere,
	async (probe) => {
		await probe.enqueue(
			order('plain', 'slow', 3 * timeoutMs),
			order('local', 'here', 3 * timeoutMs),
		);
		await probe.until('both were retried', () => probe.runs().length === 4);
		assert.deepEqual([probe.mostAtOnce('slow'), probe.mostAtOnce('here')], [1, 1]);
	},
);

scenario(
	'after a crash of its sender, a retry waits for the handler that still runs',
	inFleet,
	async (probe, world) => {
		await probe.enqueue(order('plain', 'slow', 20_000));
		await probe.until('it runs', () => probe.runs().length === 1);
		await restartAll(world, 100);
		await probe.until('it was retried', () => probe.runs().length === 2);
		assert.equal(probe.mostAtOnce('slow'), 1);
	},
);

scenario(
	'a key waits for a saga that sleeps, also through a restart, and seldom asks',
	inOneProcess,
	async (probe, world) => {
		await probe.enqueue(
			order('trip', '!long', 1_800_000, { key: 'k' }),
			order('plain', 'next', 0, { key: 'k' }),
		);
		await world.sleep(10_000);
		await restartAll(world, 1_000);
		const checks = new Set<unknown>();
		while (probe.runs('next').length === 0) {
			checks.add(world.rows('desk')`select max(check_ms) as at from flotilla_jobs`[0]?.at);
			await world.sleep(1_000);
		}
		assert.deepEqual([probe.names(), probe.mostAtOnce('')], [['!long', 'next'], 1]);
		assert.ok(checks.size < 30, `${checks.size} checks`);
		await probe.drained();
	},
);

scenario('a job with a key is replaced, kept or cancelled', everywhere, async (probe, world) => {
	const desk = world.client(Desk);
	const later = (name: string, options: object) =>
		order('plain', name, 0, { delayMs: 3_000, ...options });
	for (const round of [1, 2, 3]) {
		await probe.enqueue(
			later(`moved ${round}`, { jobKey: 'a' }),
			later(`kept ${round}`, { jobKey: 'b', ifExists: 'keep' }),
		);
	}
	await probe.enqueue(
		later('twice 1', { jobKey: 'c' }),
		later('twice 2', { jobKey: 'c' }),
		later('gone', { jobKey: 'd' }),
	);
	await probe.enqueue(later('of a tenant', { jobKey: 'd', tenant: 'acme' }));
	const cancel = async (jobKey: string, ...before: ReturnType<typeof order>[]) =>
		(await desk.cancel({ command: 'plain', jobKey, before })).found;
	const found = [
		await cancel('d'),
		await cancel('d'),
		await cancel('e', later('never', { jobKey: 'e' })),
	];
	assert.deepEqual(found, ['cancelled', 'none', 'cancelled']);
	await probe.drained();
	assert.deepEqual(probe.names().toSorted(), ['kept 1', 'moved 3', 'of a tenant', 'twice 2']);
});

scenario(
	'a job that has started is not kept, and its successor waits for it',
	inFleet,
	async (probe) => {
		await probe.enqueue(order('plain', '!first', 1_000, { jobKey: 'a' }));
		await probe.until('it runs', () => probe.runs().length === 1);
		for (const name of ['second', 'third'])
			await probe.enqueue(order('plain', name, 0, { jobKey: 'a', ifExists: 'keep' }));
		await probe.drained();
		assert.deepEqual([probe.names(), probe.mostAtOnce('')], [['!first', 'second'], 1]);
	},
);

scenario(
	'a paused lane starts no job in any instance, also after a restart',
	everywhere,
	async (probe, world) => {
		const lanes = adminClient(LanesAdmin, world);
		for (let count = 0; count < 6; count++) await probe.enqueue(order('plain', 'before'));
		await probe.drained();
		assert.partialDeepStrictEqual((await lanes.pause({ command: 'studio.plain' })).items, [
			{ isPaused: true },
		]);
		for (let count = 0; count < 6; count++)
			await probe.enqueue(order('plain', 'held'), order('local', 'other'));
		await probe.until('the other lane ran', () => probe.runs('other').length === 6);
		await restartAll(world, 100);
		await world.sleep(10_000);
		assert.deepEqual(probe.names('held'), []);
		await world.retry(() => lanes.resume({ command: 'studio@1/plain' }));
		await probe.drained();
		assert.equal(probe.runs('held').length, 6);
	},
);

const every = (everyMs: number, jobKey: string, missed?: string) => ({
	jobKey,
	schedule: { everyMs, missed },
});

scenario(
	'an enqueued schedule runs with its input and tenant until it is replaced or cancelled',
	everywhere,
	async (probe, world) => {
		await probe.enqueue(
			order('plain', 'ada', 0, { ...every(2_000, 'a'), tenant: 'acme' }),
			order('plain', 'bob', 0, every(2_000, 'a')),
		);
		await probe.until('both ran', () => probe.runs('bob').length === 2);
		await probe.enqueue(
			order('trip', 'saga', 2_500, every(1_000, 'a')),
			order('plain', 'robert', 0, every(3_000, 'a')),
		);
		await probe.until(
			'the new ones ran',
			() => probe.runs('robert').length >= 2 && probe.runs('saga').length >= 2,
		);
		for (const command of ['plain', 'trip'] as const)
			await world.client(Desk).cancel({ command, jobKey: 'a' });
		const left = () => world.rows('desk')`select id from flotilla_jobs`;
		await probe.until('one schedule is left', () => left().length === 1);
		assert.deepEqual([probe.runs('bob').length, probe.mostAtOnce('saga')], [2, 1]);
		assert.ok(
			probe.runs('ada').every(({ tenant, forMs = 1 }) => tenant === 'acme' && forMs % 2_000 === 0),
		);
		assert.ok(probe.runs('saga').every(({ forMs = 1 }) => forMs % 1_000 === 0));
		await adminClient(JobsAdmin, world).discard({ id: String(left()[0]?.id) });
		await probe.drained();
	},
);

scenario(
	'runs that were missed are skipped, made up for once, or all made up for',
	inOneProcess,
	async (probe, world) => {
		const policies = ['skip', 'one', 'all'];
		await probe.enqueue(
			...policies.map((missed) => order('plain', missed, 0, every(10_000, missed, missed))),
		);
		await probe.until('all ran', () => probe.runs().length === 3);
		await world.sleep(1_000);
		await restartAll(world, 33_000);
		await world.sleep(10_000);
		const firstMs = probe.runs()[0]?.forMs ?? 0;
		const periods = policies.map((name) =>
			probe.runs(name).map(({ forMs = 0 }) => (forMs - firstMs) / 10_000),
		);
		assert.deepEqual(periods, [
			[0, 4],
			[0, 1, 4],
			[0, 1, 2, 3, 4],
		]);
	},
);
