import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { adminClient, JobsAdmin } from 'flotilla/admin';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { StoredTimings } from '../../../packages/flotilla/src/features/jobs/model/stored-timings.ts';
import { oddErrors, Replay } from '../sagas/testing-replay.ts';

/** An app that closes the books every five minutes. The clock of a replay begins at 22:13. */
function books(version: number, close: () => unknown, cron = '*/5 * * * *') {
	const Books = contract('books', { version, commands: { close: { idempotent: true } } });
	return app('books', [
		service(Books, { migrations: [] }, () => ({
			commands: { close: async () => void (await close()) },
			schedules: { close: { cron, timeZone: 'UTC' } },
		})),
	]);
}

// https://github.com/timgit/pg-boss/issues/339: the queue could not record the error of a job, which had a cycle.
for (const [name, make] of Object.entries(oddErrors)) {
	test(`a job that throws ${name} runs again`, async () => {
		await using replay = new Replay();
		let runs = 0;
		await replay.start(
			books(1, () => {
				if (++runs === 1) throw make();
			}),
		);
		await replay.until(() => runs === 2, 1_000);
		assert.equal(replay.logged('a job failed and will be retried').length, 1);
	});
}

// https://github.com/taskforcesh/bullmq/issues/3381: schedules stopped without a word after a deployment.
test('a schedule continues after a deployment of the next major version, and after its rollback', async () => {
	await using replay = new Replay();
	for (const version of [1, 2, 1]) {
		let runs = 0;
		const fleet = await replay.start(books(version, () => runs++));
		await replay.until(() => runs > 0, 1_000);
		await replay.stop(fleet);
	}
	assert.deepEqual(replay.logged('a job failed and will be retried'), []);
});

// https://github.com/taskforcesh/bullmq/issues/2744: a restart broke a schedule whose run an operator had brought forward.
test('a run that an operator has asked for survives a restart, and so does its schedule', async () => {
	await using replay = new Replay();
	const [begun, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	const close = (): Promise<void> => {
		begun.resolve();
		return ended.promise;
	};
	const slow = books(1, close, '0 0 29 2 *');
	const dataDir = join(replay.directory, 'data');
	await using fleet = await run(slow, { dataDir, logLevel: 'error' });
	const jobs = adminClient(JobsAdmin, fleet);
	// The schedule may not be declared yet.
	while ((await jobs.retry({ id: 'every/close' })).items.length === 0);
	await begun.promise;
	// The files as a crash would leave them.
	cpSync(dataDir, join(replay.directory, 'crashed'), { recursive: true });
	ended.resolve();
	const minutes: number[] = [];
	const note = () => minutes.push(new Date(replay.clock.wallMs()).getUTCMinutes());
	await replay.start(books(1, note, '15 * * * *'), 'crashed');
	// The crash delays the next attempt by a second.
	await replay.until(() => minutes.length === 1, 1);
	await replay.until(() => minutes.length === 2, 1_000);
	assert.deepEqual(minutes, [13, 15]);
});

test('a jump of the clock by more than a day is an error in the log, in both directions', async () => {
	await using replay = new Replay();
	let runs = 0;
	await replay.start(books(1, () => runs++));
	await replay.until(() => runs > 0, 1_000);
	const jumps = () => replay.logged('the clock of jobs has jumped');
	const wallMs = replay.clock.wallMs.bind(replay.clock);
	for (const [index, days] of [2, 0].entries()) {
		replay.clock.wallMs = () => wallMs() + days * 86_400_000;
		await replay.until(() => jumps().length > index, 100);
	}
	assert.deepEqual(
		jumps().map(({ level, fields }) => `${level} ${fields.days}`),
		['error 2', 'error -2'],
	);
});

// https://github.com/harrisiirak/cron-parser/issues/142: `*/90` in the minutes ran every hour.
test('a step of a cron expression that exceeds its field is rejected, unless it is stored already', async () => {
	const Cron = z.object({ cron: z.string() });
	const Plans = contract('plans', { version: 1, commands: { plan: { input: Cron }, run: {} } });
	const plans = service(Plans, { needs: { plans: Plans }, migrations: [] }, ({ tx }) => ({
		commands: {
			plan: ({ cron }) =>
				tx(
					(t) =>
						void t.enqueue.plans.run(undefined, {
							jobKey: 'a',
							schedule: { cron, timeZone: 'UTC' },
						}),
				),
			run: () => {},
		},
	}));
	await using replay = new Replay();
	const { plan } = (await replay.start(app('plans', [plans]), 'plans')).client(Plans);
	for (const cron of [
		'*/90 * * * *',
		'0 */36 * * *',
		'0 0 */45 * *',
		'0 0 1 1/18 *',
		'0 0 * * mon/14',
	]) {
		await assert.rejects(replay.start(books(1, () => {}, cron)), /use everyMs/);
		await assert.rejects(plan({ cron }), ({ cause }: Error) => /use everyMs/.test(`${cause}`));
		assert.doesNotThrow(() =>
			new StoredTimings().compile(JSON.stringify({ cron, timeZone: 'UTC' })),
		);
	}
	await plan({ cron: '*/60 */24 * * *' });
});
