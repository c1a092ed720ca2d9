import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, FlotillaError, service } from 'flotilla';
import { adminClient, JobsAdmin, LanesAdmin } from 'flotilla/admin';
import { type RunOptions, staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import { Replay } from '../sagas/testing-replay.ts';

const Task = z.object({ name: z.string() });
const Work = contract('work', {
	version: 1,
	commands: {
		perform: { input: Task, idempotent: true, timeoutMs: 3_600_000 },
		enqueue: { input: Task.extend({ options: z.record(z.string(), z.unknown()) }) },
		cancel: { input: z.object({ jobKey: z.string() }) },
	},
});

/** Starts a service that enqueues jobs to itself. `started` has the names of those that it has called. */
async function start(
	replay: Replay,
	handle: (name: string, signal: AbortSignal) => unknown = () => {},
	{ directory, ...options }: Partial<RunOptions> & { directory?: string } = {},
) {
	const started: string[] = [];
	const work = service(Work, { needs: { work: Work }, migrations: [] }, ({ tx }) => ({
		commands: {
			perform: async ({ name }, { signal }) => {
				started.push(name);
				await handle(name, signal);
			},
			enqueue: ({ name, options }) => tx((t) => t.enqueue.work.perform({ name }, options)),
			cancel: ({ jobKey }) => tx(async (t) => void (await t.cancelJob.work.perform(jobKey))),
		},
	}));
	const fleet = await replay.start(app('work', [work]), directory, options);
	const client = fleet.client(Work);
	const enqueue = (name: string, options: Record<string, unknown> = {}) =>
		replay.settled(client.enqueue({ name, options }));
	return {
		fleet,
		started,
		enqueue,
		cancel: (jobKey: string) => replay.settled(client.cancel({ jobKey })),
		jobs: async () => (await replay.settled(adminClient(JobsAdmin, fleet).list({}))).items,
		/** Runs a later job without a key. Jobs that were free to start have started before it. */
		catchUp: async () => {
			await enqueue('later', { delayMs: 1_000 });
			await replay.until(() => started.includes('later'), 10);
			started.splice(started.indexOf('later'), 1);
		},
	};
}

/** A handler whose job `long` runs until its signal is aborted. */
function holdLong(name: string, signal: AbortSignal): Promise<void> | undefined {
	if (name !== 'long') return undefined;
	return new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
}

// https://github.com/oban-bg/oban/issues/328: a deployment during the last attempt of a long job discarded it.
test('a job whose last attempt is cut short by a shutdown runs after the restart', async () => {
	await using replay = new Replay();
	const before = await start(replay, holdLong);
	await before.enqueue('long', { retry: { maxAttempts: 1 } });
	await replay.until(() => before.started.length > 0);
	await replay.stop(before.fleet);
	const after = await start(replay);
	await after.catchUp();
	assert.deepEqual(after.started, ['long']);
});

// https://github.com/oban-bg/oban/issues/137: a job that crashed its process had 32 attempts, with a maximum of 1.
test('a job that crashes its process each time ends as failed', async () => {
	await using replay = new Replay();
	const isFailed = () => replay.logged('a job failed and will not be retried').length > 0;
	for (let crashes = 0; !isFailed(); crashes++) {
		assert.ok(crashes < 10, 'it still runs after 10 crashes');
		const { started, enqueue } = await start(replay, holdLong, { directory: `${crashes}` });
		if (crashes === 0) await enqueue('long', { retry: { maxAttempts: 1 } });
		await replay.until(() => started.length > 0 || isFailed(), 100);
		// The files as a crash would leave them.
		const [from, to] = [`${crashes}`, `${crashes + 1}`].map((name) => join(replay.directory, name));
		cpSync(from as string, to as string, { recursive: true });
	}
});

// https://github.com/timgit/pg-boss/issues/535: a retry and a new job with one key broke a unique index in each fetch.
test('a retry and a new job with its key run in order, when they are due together', async () => {
	await using replay = new Replay();
	const { started, enqueue } = await start(replay, () => {
		if (started.length === 1) throw new Error('once');
	});
	await enqueue('first', { key: 'a' });
	await replay.until(() => replay.logged('a job failed and will be retried').length > 0);
	await enqueue('second', { key: 'a', delayMs: 500 });
	replay.clock.advance(5_000);
	await replay.until(() => started.length === 3, 10);
	assert.deepEqual(started, ['first', 'first', 'second']);
	assert.deepEqual(replay.logged('the queue of jobs could not be read or written'), []);
});

// https://github.com/timgit/pg-boss/issues/367: one job of a key could wait, but any number could be active.
for (const [how, first, second] of [
	['keeps', {}, { ifExists: 'keep' }],
	['replaces', {}, {}],
	['has the ordering key of', { key: 'room 1' }, { key: 'room 1' }],
] as const) {
	test(`a job that ${how} a running one with its job key waits for it`, async () => {
		await using replay = new Replay();
		const end = Promise.withResolvers<void>();
		const { started, enqueue, catchUp } = await start(
			replay,
			(name) => name === 'first' && end.promise,
		);
		await enqueue('first', { jobKey: 'a', ...first });
		await replay.until(() => started.length > 0);
		await enqueue('second', { jobKey: 'a', ...second });
		await catchUp();
		const during = [...started];
		end.resolve();
		await replay.until(() => started.length === 2, 10);
		assert.deepEqual(during, ['first']);
	});
}

// https://github.com/rails/solid_queue/pull/689: blocked jobs were released while the job that blocked them still ran.
for (const [limit, options, lane] of [
	['key', { key: 'a' }, {}],
	['slot', {}, { concurrency: 1 }],
] as const) {
	test(`a running job that an operator discards keeps its ${limit} until its handler returns`, async () => {
		await using replay = new Replay();
		const end = Promise.withResolvers<void>();
		const { fleet, started, enqueue, jobs } = await start(
			replay,
			(name) => name === 'first' && end.promise,
			{ lanes: { 'work.perform': lane } },
		);
		await enqueue('first', options);
		await replay.until(() => started.length > 0);
		const [{ id } = { id: '' }] = await jobs();
		await replay.settled(adminClient(JobsAdmin, fleet).discard({ id }));
		await enqueue('second', options);
		const untilMs = replay.clock.monotonicMs() + 30_000;
		await replay.until(() => replay.clock.monotonicMs() > untilMs, 50);
		const during = [...started];
		end.resolve();
		await replay.until(() => started.length === 2, 10);
		assert.deepEqual(during, ['first']);
	});
}

// https://github.com/taskforcesh/bullmq/pull/1931: the rate limiter did not consider that a queue was paused.
test('a lane with a rate starts no job after its pause has returned', async () => {
	await using replay = new Replay();
	const lanes = { 'work.perform': { perSecond: 100 } };
	const { fleet, started, enqueue } = await start(replay, undefined, { lanes });
	for (let number = 0; number < 20; number++) await enqueue(`${number}`, { delayMs: 60_000 });
	replay.clock.advance(60_000);
	await replay.until(() => started.length > 0);
	const [admin, lane] = [adminClient(LanesAdmin, fleet), { command: 'work.perform' }];
	await replay.settled(admin.pause(lane));
	const count = started.length;
	const untilMs = replay.clock.monotonicMs() + 1_000;
	await replay.until(() => replay.clock.monotonicMs() > untilMs, 5);
	assert.equal(started.length, count);
	await replay.settled(admin.resume(lane));
	await replay.until(() => started.length === 20, 5);
});

const everyMinute = { jobKey: 'report', schedule: { everyMs: 60_000 } };

// https://github.com/taskforcesh/bullmq/issues/3063: a schedule that was removed and added again never ran.
test('a schedule that is cancelled and enqueued again after a run continues', async () => {
	await using replay = new Replay();
	const { started, enqueue, cancel, jobs } = await start(replay);
	await enqueue('old', everyMinute);
	await replay.until(() => started.length === 1, 100);
	await cancel('report');
	await enqueue('new', everyMinute);
	await replay.until(() => started.length === 3, 100);
	assert.deepEqual(started, ['old', 'new', 'new']);
	assert.equal((await jobs()).length, 1);
});

// https://github.com/taskforcesh/bullmq/issues/2940: a schedule that replaced itself in its handler kept its old data.
test('a schedule that is replaced during each run has the new input, and keeps its times', async () => {
	await using replay = new Replay();
	const minutes: number[] = [];
	const { started, enqueue } = await start(replay, (name) => {
		minutes.push(Math.floor(replay.clock.wallMs() / 60_000));
		return enqueue(`${Number(name) + 1}`, everyMinute);
	});
	await enqueue('1', everyMinute);
	await replay.until(() => started.length === 3, 100);
	assert.deepEqual(started, ['1', '2', '3']);
	assert.deepEqual(
		minutes.map((minute) => minute - (minutes[0] ?? 0)),
		[0, 1, 2],
	);
});

test('a schedule that is replaced with the same times keeps the runs that it owes', async () => {
	await using replay = new Replay();
	const { fleet, started, enqueue } = await start(replay);
	const [admin, lane] = [adminClient(LanesAdmin, fleet), { command: 'work.perform' }];
	const options = { jobKey: 'report', schedule: { everyMs: 60_000, missed: 'all' } };
	await enqueue('old', options);
	await replay.settled(admin.pause(lane));
	replay.clock.advance(4 * 60_000);
	await enqueue('new', options);
	const endMs = replay.clock.monotonicMs() + 10_000;
	await replay.settled(admin.resume(lane));
	await replay.until(() => started.length >= 4, 10);
	assert.ok(replay.clock.monotonicMs() < endMs && !started.includes('old'));
});

// https://github.com/taskforcesh/bullmq/issues/3262: a schedule that was enqueued again during a run lost runs.
test('a schedule that is replaced during a run keeps the runs that it owes', async () => {
	await using replay = new Replay();
	const options = { jobKey: 'report', schedule: { everyMs: 60_000, missed: 'all' } };
	const { fleet, started, enqueue } = await start(replay, (name) =>
		name === 'old' ? enqueue('new', options) : undefined,
	);
	const [admin, lane] = [adminClient(LanesAdmin, fleet), { command: 'work.perform' }];
	await enqueue('old', options);
	await replay.settled(admin.pause(lane));
	replay.clock.advance(4 * 60_000);
	const endMs = replay.clock.monotonicMs() + 30_000;
	await replay.settled(admin.resume(lane));
	await replay.until(() => started.length >= 4, 10);
	assert.deepEqual(started.slice(0, 4), ['old', 'new', 'new', 'new']);
	assert.ok(replay.clock.monotonicMs() < endMs);
});

// https://github.com/graphile/worker/issues/580: a job was dropped for one with its key that would not see its changes.
test('a job that is kept while it waits for a retry gets a new idempotency key', async () => {
	await using replay = new Replay();
	const keys: unknown[] = [];
	const Index = contract('index', { version: 1, commands: { change: {}, rebuild: {} } });
	const options = { jobKey: 'a', ifExists: 'keep', retry: { initialDelayMs: 60_000 } } as const;
	const index = service(Index, { needs: { index: Index }, migrations: [] }, ({ tx }) => ({
		commands: {
			change: () => tx((t) => t.enqueue.index.rebuild(undefined, options)),
			rebuild(_, { commandId }) {
				if (keys.push(commandId) === 1) throw new Error('It may have committed.');
				return tx(() => {});
			},
		},
	}));
	const fleet = await replay.start(app('index', [index]));
	const [client, admin] = [fleet.client(Index), adminClient(JobsAdmin, fleet)];
	await replay.settled(client.change());
	while ((await replay.settled(admin.list({ state: 'retrying' }))).items.length === 0)
		replay.clock.advance(10);
	await replay.settled(client.change());
	await replay.until(() => keys.length === 2, 100);
	assert.notEqual(keys[0], keys[1]);
});

test('a failure that must not be repeated says so without its cause, which stays in its process', async () => {
	await using replay = new Replay();
	const details = { mustNotRepeat: true };
	const { fleet } = await start(replay, () => {
		throw new FlotillaError('FLOTILLA_OUTPUT_INVALID', 'The bank has charged.', { details });
	});
	await assert.rejects(replay.settled(fleet.client(Work).perform({ name: 'charge' })), {
		details: { operation: 'work@1/perform', ...details },
	});
});

test("an operator's filter by key selects no job whose key only ends with it", async () => {
	await using replay = new Replay();
	const { fleet, enqueue } = await start(replay);
	const keys = ['42', 'invoice/42', 'old/invoice/42'];
	for (const jobKey of keys) await enqueue(jobKey, { jobKey, delayMs: 3_600_000 });
	for (const key of keys) {
		const { items } = await replay.settled(adminClient(JobsAdmin, fleet).list({ key }));
		assert.equal(items.length, 1, key);
	}
});

test('jobs and sagas of a transaction that `atomic` rolls back never run', async () => {
	await using replay = new Replay();
	const ran: string[] = [];
	const Mail = contract('mail', { version: 1, commands: { send: {}, follow: {}, order: {} } });
	const Desk = contract('desk', {
		version: 1,
		commands: { order: { input: z.object({ fails: z.boolean() }) } },
	});
	const mail = service(Mail, { needs: { mail: Mail }, migrations: [] }, ({ tx, saga }) => ({
		commands: {
			send: () => void ran.push('job'),
			follow: () => saga((s) => s.step('follow', () => void ran.push('saga'))),
			order: () =>
				tx(async (t) => {
					t.enqueue.mail.send();
					await t.startSaga.follow();
				}),
		},
	}));
	const desk = service(Desk, { needs: { mail: Mail }, migrations: [] }, ({ atomic, call }) => ({
		commands: {
			order: ({ fails }) =>
				atomic(async () => {
					await call.mail.order();
					if (fails) throw new Error('It rolls back.');
				}),
		},
	}));
	const client = (await replay.start(app('desk', [mail, desk]))).client(Desk);
	for (const fails of [true, true, false])
		await replay.settled(client.order({ fails }).catch(() => {}));
	const endMs = replay.clock.monotonicMs() + 30_000;
	await replay.until(() => replay.clock.monotonicMs() > endMs, 100);
	assert.deepEqual(ran.sort(), ['job', 'saga']);
});

test('a job that fails in another process names the trace that has its cause', async () => {
	await using replay = new Replay();
	const Desk = contract('desk', { version: 1, commands: { plan: {} } });
	const Printer = contract('printer', { version: 1, commands: { print: { idempotent: true } } });
	const office = app('office', [
		service(Desk, { needs: { printer: Printer }, migrations: [] }, ({ tx }) => ({
			commands: { plan: () => tx((t) => t.enqueue.printer.print()) },
		})),
		service(Printer, () => ({ commands: { print: () => assert.fail('paper jam') } })),
	]);
	const token = 'the token of this test';
	const { address } = await replay.start(office, 'printer', {
		serve: ['printer'],
		transport: { token, registry: staticRegistry({}), listen: { host: '127.0.0.1', port: 0 } },
	});
	assert.ok(address);
	const desk = await replay.start(office, 'desk', {
		serve: ['desk'],
		transport: { token, registry: staticRegistry({ printer: [address] }) },
	});
	await replay.settled(desk.client(Desk).plan());
	const failures = () => replay.logs.filter(({ fields }) => fields.kind === 'job');
	await replay.until(() => failures().length > 0);
	const cause = replay.logs.find((line) => JSON.stringify(line).includes('paper jam'));
	assert.match(
		String(failures()[0]?.fields.error),
		new RegExp(`Trace id: ${cause?.fields.trace_id}`),
	);
});
