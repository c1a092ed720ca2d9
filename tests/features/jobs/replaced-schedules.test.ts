import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, contract, type EnqueueOptions, service } from 'flotilla';
import { adminClient, JobsAdmin, LanesAdmin } from 'flotilla/admin';
import { Replay } from '../sagas/testing-replay.ts';

const hourMs = 3_600_000;
const Reports = contract('reports', { version: 1, commands: { plan: {}, cancel: {}, send: {} } });
type Schedule = NonNullable<EnqueueOptions['schedule']>;

/** Starts a schedule, and turns the clock to its first run. @param send Gets the number of the attempt. */
async function begin(replay: Replay, send: (attempt: number) => unknown, first: Schedule) {
	const attempts: { readonly atMs: number; readonly id: string }[] = [];
	let schedule = first;
	const retry = { initialDelayMs: 60_000, jitter: 0 };
	const reports = service(Reports, { needs: { self: Reports }, migrations: [] }, ({ tx }) => ({
		commands: {
			plan: () => tx((t) => t.enqueue.self.send(undefined, { jobKey: 'ada', schedule, retry })),
			cancel: () => tx(async (t) => void (await t.cancelJob.self.send('ada'))),
			send: async (_, { scheduledAt, commandId }) => {
				await send(attempts.push({ atMs: Number(scheduledAt), id: commandId }));
			},
		},
	}));
	replay.clock.advance(24 * hourMs - (replay.clock.wallMs() % (24 * hourMs)) + 1_000);
	const dueMs = replay.clock.wallMs() - 1_000 + hourMs;
	const fleet = await replay.start(app('reports', [reports]));
	const client = fleet.client(Reports);
	await replay.settled(client.plan());
	return {
		attempts,
		dueMs,
		fleet,
		cancel: () => replay.settled(client.cancel()),
		jobs: async () => (await replay.settled(adminClient(JobsAdmin, fleet).list({}))).items,
		becomeDue: () => replay.clock.advance(dueMs - replay.clock.wallMs()),
		pass: (ms: number) => {
			const untilMs = replay.clock.wallMs() + ms;
			return replay.until(() => replay.clock.wallMs() >= untilMs, 1_000);
		},
		replace: (next: Schedule) => {
			schedule = next;
			return replay.settled(client.plan());
		},
	};
}

const failFirst = (attempt: number): void => assert.ok(attempt > 1, 'the mail server is down');

for (const missed of ['one', 'all', 'skip'] as const) {
	for (const everyMs of [hourMs, 5 * hourMs]) {
		const [first, next] = [
			{ everyMs: hourMs, missed },
			{ everyMs, missed },
		];
		const replaced = `a schedule with '${missed}' that gets ${everyMs === hourMs ? 'the same' : 'other'} times`;

		test(`${replaced} keeps a run that waits for a retry, and its key`, async () => {
			await using replay = new Replay();
			const plan = await begin(replay, failFirst, first);
			plan.becomeDue();
			while ((await plan.jobs())[0]?.state !== 'retrying');
			await plan.replace(next);
			await plan.replace(next);
			await plan.pass(180_000);
			assert.deepEqual(plan.attempts, Array(2).fill({ ...plan.attempts[0], atMs: plan.dueMs }));
			assert.deepEqual(
				(await plan.jobs()).map(({ state }) => state),
				['delayed'],
			);
		});

		test(`${replaced} keeps a run that is due`, async () => {
			await using replay = new Replay();
			const plan = await begin(replay, () => {}, first);
			const lanes = adminClient(LanesAdmin, plan.fleet);
			await replay.settled(lanes.pause({ command: 'reports.send' }));
			plan.becomeDue();
			await plan.pass(5_000);
			await plan.replace(next);
			await replay.settled(lanes.resume({ command: 'reports.send' }));
			await plan.pass(30_000);
			assert.deepEqual(
				plan.attempts.map(({ atMs }) => atMs),
				[plan.dueMs],
			);
		});
	}
}

for (const [outcome, runs] of [
	['fails', 2],
	['succeeds', 1],
	['fails after a cancellation', 1],
] as const) {
	test(`a run that ${outcome} while its schedule is replaced has ${runs} attempts`, async () => {
		await using replay = new Replay();
		const first = Promise.withResolvers<void>();
		const plan = await begin(replay, (attempt) => attempt === 1 && first.promise, {
			everyMs: hourMs,
		});
		plan.becomeDue();
		await replay.until(() => plan.attempts.length > 0, 10);
		await plan.replace({ everyMs: 5 * hourMs });
		if (outcome === 'fails after a cancellation') await plan.cancel();
		if (outcome === 'succeeds') first.resolve();
		else first.reject(new Error('the mail server is down'));
		await plan.pass(180_000);
		assert.deepEqual(plan.attempts, Array(runs).fill(plan.attempts[0]));
	});
}

test('a time zone is UTC or the name of a place', async () => {
	await using replay = new Replay();
	const plan = await begin(replay, () => {}, { everyMs: hourMs });
	const inZone = (timeZone: string) => plan.replace({ cron: '0 9 * * *', timeZone });
	for (const zone of ['UTC', 'Etc/UTC', 'Europe/London', 'America/Argentina/Salta'])
		await inZone(zone);
	for (const zone of ['BST', 'EST', 'ist', 'CET', 'GMT', 'PST8PDT', 'Japan', '+02:00']) {
		await assert.rejects(inZone(zone), ({ cause }) =>
			/must be 'UTC' or the IANA name/.test(`${cause}`),
		);
	}
});
