// A workload must distinguish slow work from stuck work, for each kind of work.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Report, simulate, type WorkloadOptions } from '@flotilla/simulator';
import type { Client } from 'flotilla';
import { Garden } from './app.ts';

type Begin = (garden: Client<typeof Garden>) => Promise<unknown>;

const app = import.meta.resolve('./app.ts');
const options = {
	seed: 1,
	faults: 'none',
	instances: 1,
	forMs: 0,
	settleMs: 5_000,
	expectedErrors: ['not yet'],
} as const;
const UNDRAINED = 'all events, jobs and sagas drain';

/** Options for a workload that calls one operation. */
function only(operation: string): WorkloadOptions {
	const others = [...Garden.operations.keys()].filter((name) => name !== operation);
	return {
		calls: 1,
		include: [`garden.${operation}`],
		exclude: others.map((name) => `garden.${name}`),
	};
}

/** Begins some work beside a workload that calls nothing else of interest. */
function run(begin: Begin): Promise<Report> {
	return simulate(app, options, async (world) => {
		await Promise.all([world.runWorkload(only('ping')), begin(world.client(Garden))]);
	});
}

function calling(operation: string): Promise<Report> {
	return simulate(app, options, (world) => world.runWorkload(only(operation)));
}

const namesOf = ({ failures, warnings }: Report) =>
	[...failures, ...warnings].map(({ name }) => name);

const ending: Readonly<Record<string, Begin>> = {
	'a long queue': (garden) => garden.enqueue({ jobs: Array(12).fill('brief') }),
	'a job with heartbeats': (garden) => garden.enqueue({ jobs: ['beating', 'brief'] }),
	'a step within its timeout': (garden) => garden.start({ saga: 'slowStep' }),
	'a job that calls a sleeping saga': (garden) => garden.enqueue({ jobs: ['relaying', 'brief'] }),
	'a lane whose jobs call sleeping sagas': (garden) =>
		garden.enqueue({ jobs: Array(9).fill('relaying'), isOrdered: false }),
	'a saga that retries each of its steps': (garden) => garden.start({ saga: 'flakySteps' }),
	'the long backoff of a job': (garden) => garden.enqueue({ jobs: ['flaky', 'brief'] }),
	'the long backoff of a step': (garden) => garden.start({ saga: 'flakyStep' }),
	'the long backoff of a subscriber': (garden) => garden.emit({ name: 'sown' }),
	'the long backoff of a projection': (garden) => garden.emit({ name: 'grown' }),
};

for (const [name, begin] of Object.entries(ending)) {
	test(`${name} drains`, async () => assert.deepEqual((await run(begin)).failures, []));
}

const throttled: Readonly<Record<string, Begin>> = {
	'a very low rate': (garden) => garden.enqueue({ jobs: ['rare', 'rare', 'brief'] }),
	'the rate of a long queue': (garden) => garden.enqueue({ jobs: Array(60).fill('paced') }),
};

for (const [name, begin] of Object.entries(throttled)) {
	test(`jobs may wait for ${name}`, async () => assert.deepEqual(namesOf(await run(begin)), []));
}

test('a short queue with a rate limit still drains', async () => {
	const { operations } = await run((garden) => garden.enqueue({ jobs: Array(9).fill('paced') }));
	assert.equal(operations['garden@1/paced'], 9);
});

test('a rate limit does not excuse the stuck job in front of its key', async () => {
	const report = await run((garden) => garden.enqueue({ jobs: ['hanging', 'rare'] }));
	assert.deepEqual(namesOf(report), [UNDRAINED]);
});

test('a rate limit does not excuse a job that hung until its process ended', async () => {
	const report = await simulate(app, { ...options, settleMs: 40_000 }, async (world) => {
		const restart = async (): Promise<void> => {
			await world.client(Garden).enqueue({ jobs: ['rareHanging'] });
			await world.sleep(2_000);
			world.faults.crash('garden-1');
			world.faults.restart('garden-1');
		};
		await Promise.all([world.runWorkload(only('ping')), restart()]);
	});
	assert.deepEqual(namesOf(report), [UNDRAINED]);
});

const stuck: Readonly<Record<string, Begin>> = {
	'job garden@1/hanging': (garden) => garden.enqueue({ jobs: ['hanging'] }),
	'job garden@1/mixed': (garden) => garden.enqueue({ jobs: ['mixed', 'mixed'], isOrdered: false }),
	'saga garden@1/hangingStep': (garden) => garden.start({ saga: 'hangingStep' }),
};

for (const [name, begin] of Object.entries(stuck)) {
	test(`the ${name} is stuck once it has timed out`, async () => {
		const report = await run(begin);
		assert.deepEqual(namesOf(report), [UNDRAINED]);
		assert.match(report.failures[0]?.message ?? '', new RegExp(`${name}.*no progress`, 's'));
	});
}

test('a backoff is skipped also on an instance whose clock is behind', async () => {
	const { failures } = await simulate(app, options, async (world) => {
		await world.client(Garden).emit({ name: 'sown' });
		await world.sleep(500);
		world.faults.jumpClock('garden-1', -60_000);
		await world.runWorkload(only('ping'));
	});
	assert.deepEqual(failures, []);
});

test('work that is too slow for a run fails it, and names the option', async () => {
	const { failures } = await run((garden) => garden.enqueue({ jobs: Array(90).fill('brief') }));
	assert.match(failures[0]?.message ?? '', /still in progress.*`settleMs`/);
});

test('a missing double excuses its own work, and other stuck work gets a warning', async () => {
	const guess: Begin = async (garden) => {
		await garden.enqueue({ jobs: ['guessing', 'brief'] });
		await garden.start({ saga: 'guessingStep' });
	};
	const warning = 'https://weather.example needs a double';
	assert.deepEqual(namesOf(await run(guess)), [warning]);
	const both = await run((garden) =>
		guess(garden).then(() => garden.start({ saga: 'hangingStep' })),
	);
	assert.deepEqual(namesOf(both), [warning, 'garden@1/hangingStep is stuck']);
	const dependent = await run((garden) =>
		guess(garden).then(() => garden.enqueue({ jobs: ['dependent'], isOrdered: false })),
	);
	assert.deepEqual(dependent.failures, []);
});

for (const operation of ['hanging', 'stare']) {
	test(`the handler of '${operation}', which never returns, fails the run`, async () => {
		assert.deepEqual(namesOf(await calling(operation)), [`garden@1/${operation} responds`]);
	});
}

for (const operation of ['longPoll', 'relaying', 'sleeping', 'queued', 'viaSlow']) {
	test(`'${operation}' may wait for longer than its callers`, async () => {
		assert.deepEqual(namesOf(await calling(operation)), []);
	});
}
