import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Scenario, type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { adminClient, applyInBulk, JobsAdmin, selectInBulk } from 'flotilla/admin';
import { Desk } from './app.ts';
import { type Office, operateOnJobs, operateOnSagas } from './operate.ts';

async function check(layout: Partial<SimulateOptions>, scenario: Scenario): Promise<void> {
	const options = { seed: 1, faults: 'none', expectedErrors: ['on purpose'], ...layout } as const;
	const { failures } = await simulate(import.meta.resolve('./app.ts'), options, scenario);
	assert.deepEqual(failures, []);
}

function officeIn(world: World): Office {
	return {
		app: world,
		desk: world.client(Desk),
		until: async (condition) => {
			for (let polls = 0; !(await condition()); polls++) {
				assert.ok(polls < 100, `never true: ${condition}`);
				await world.sleep(100);
			}
		},
	};
}

/** Enqueues reminders, and selects them to be discarded. */
async function selectReminders(world: World, count: number) {
	const to = Array.from({ length: count }, (_, index) => `n${index}`);
	await world.client(Desk).post({ to, delayMs: 86_400_000 });
	return () => selectInBulk(adminClient(JobsAdmin, world), { action: 'discard', filter: {} });
}

const layouts: Readonly<Record<string, Partial<SimulateOptions>>> = {
	'in one process': { instances: 'one process' },
	'with two instances': { instances: 2 },
	'on replicated databases': { replicated: true },
};

for (const [where, layout] of Object.entries(layouts)) {
	test(`an operator finds jobs, and changes each selected one once, ${where}`, () =>
		check(layout, (world) => operateOnJobs(officeIn(world))));

	test(`an operator finds sagas by how they ended, and changes the open ones, ${where}`, () =>
		check(layout, (world) => operateOnSagas(officeIn(world))));
}

test('a bulk action keeps its pace, and leaves the rest when it is stopped', () =>
	check({ instances: 1 }, async (world) => {
		const select = await selectReminders(world, 100);
		const [selection, stop] = [await select(), new AbortController()];
		const fromMs = world.nowMs();
		const { changed } = await applyInBulk(selection, {
			perSecond: 20,
			sleep: (ms) => world.sleep(ms),
			signal: stop.signal,
			onProgress: (progress) => progress.changed >= 60 && stop.abort(),
		});
		assert.equal(changed, 60);
		assert.equal(Math.round((world.nowMs() - fromMs) / 100), 30);
		assert.equal((await select()).total, 40);
		await assert.rejects(
			applyInBulk(selection, { perSecond: 0, sleep: (ms) => world.sleep(ms) }),
			TypeError,
		);
	}));

test('a bulk action changes at most 100 in a transaction, and outlasts a restart of the service', () =>
	check({ instances: 1 }, async (world) => {
		const select = await selectReminders(world, 250);
		const steps: number[] = [];
		await applyInBulk(await select(), {
			perSecond: 100_000,
			sleep: async (ms) => {
				await world.sleep(ms);
				if (ms === 1_000 && steps.at(-1) === 100) {
					steps.push(0);
					world.faults.restart('desk-1');
				}
			},
			onProgress: ({ changed }) => {
				steps.push(changed);
				if (changed === 100) world.faults.crash('desk-1');
			},
		});
		assert.deepEqual(steps, [100, 0, 200, 250]);
		assert.equal((await select()).total, 0);
	}));
