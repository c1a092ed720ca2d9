import assert from 'node:assert/strict';
import { mkdtemp, mkdtempDisposable, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { sleep } from '../../call/sleep.ts';
import { advancing } from '../../call/testing-advancing.ts';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { contract } from '../../contract/contract.ts';
import { nodeHost } from '../../node/node-host.ts';
import type { Fleet } from '../../run/fleet.ts';
import { run } from '../../run/run.ts';
import { app } from '../../service/app.ts';
import type { Call } from '../../service/environment.ts';
import { olderVersion } from '../../service/older-version.ts';
import { service } from '../../service/service.ts';
import type { EnqueueOptions } from '../../service/transaction.ts';

const Letter = z.object({ to: z.string() });
const Mailer = contract('mailer', {
	version: 1,
	commands: {
		deliver: { input: Letter, errors: { unknownAddress: Letter } },
		collect: {},
	},
});
const Orders = contract('orders', {
	version: 1,
	commands: { place: { input: z.object({ to: z.array(z.string()) }) } },
});

type Deliver = (
	to: string,
	call: Call<(typeof Mailer)['definition']['commands']['deliver']>,
) => void;

interface World extends AsyncDisposable {
	readonly clock: ManualClock;
	/** Places an order, which sends letters. */
	place(to: readonly string[], options?: EnqueueOptions): Promise<void>;
	/** Turns the clock until something is true. Fails after a day. */
	until(isTrue: () => boolean, stepMs?: number): Promise<void>;
	/** Closes the app, and starts it again after a while. */
	restart(afterMs?: number): Promise<void>;
	/** The periods of ten minutes since the start in which the mailer has collected, as it does in each. */
	readonly collected: readonly number[];
	readonly fleet: Fleet;
}

/** Orders that send letters by a mailer, in one process with its own clock. */
async function openWorld(deliver: Deliver): Promise<World> {
	const directory = await mkdtemp(join(tmpdir(), 'jobs-'));
	const clock = new ManualClock();
	// A multiple of ten minutes.
	clock.advance(600_000 - (clock.wallMs() % 600_000));
	const startMs = clock.wallMs();
	const collected: number[] = [];
	let options: EnqueueOptions | undefined;
	const orders = service(Orders, { needs: { mailer: Mailer }, migrations: [] }, ({ tx }) => ({
		commands: {
			place: ({ to }) =>
				tx((t) => {
					for (const one of to) t.enqueue.mailer.deliver({ to: one }, options);
					if (to.includes('nobody')) throw new Error('the order is withdrawn');
				}),
		},
	}));
	const mailer = service(Mailer, { migrations: [] }, ({ tx }) => ({
		commands: {
			deliver: async ({ to }, call) => {
				await tx(() => deliver(to, call));
			},
			collect: async () => {
				await tx(() => {});
				collected.push(Math.floor((clock.wallMs() - startMs) / 600_000));
			},
		},
		schedules: { collect: { everyMs: 600_000 } },
	}));
	const logs = { write: () => {}, flush: async () => {} };
	const start = (): Promise<Fleet> =>
		run(app('tested', [orders, mailer]), {
			dataDir: join(directory, 'data'),
			host: { ...nodeHost(), clock, logs },
		});
	let fleet = await advancing(clock, start());
	return {
		clock,
		collected,
		get fleet() {
			return fleet;
		},
		place: async (to, given) => {
			options = given;
			const principal = { subject: 'ada', issuer: 'test', scopes: [] };
			await advancing(clock, fleet.client(Orders, { principal }).place({ to: [...to] }));
		},
		until: async (isTrue, stepMs = 0) => {
			const endMs = clock.monotonicMs() + 86_400_000;
			for (let turn = 0; !isTrue(); turn++) {
				assert.ok(clock.monotonicMs() < endMs && turn < 100_000, 'it never happened');
				clock.advance(stepMs);
				await new Promise(setImmediate);
			}
		},
		restart: async (afterMs = 0) => {
			await advancing(clock, fleet.close());
			clock.advance(afterMs);
			fleet = await advancing(clock, start());
		},
		[Symbol.asyncDispose]: async () => {
			await advancing(clock, fleet.close());
			await rm(directory, { recursive: true, force: true });
		},
	};
}

test('a job runs after the commit, for the principal of its sender, and not without a commit', async () => {
	const seen: string[] = [];
	await using world = await openWorld((to, { principal, peer }) => {
		seen.push(`${to} ${principal?.subject} ${peer}`);
	});
	await assert.rejects(world.place(['bob', 'nobody']));
	await world.place(['carol']);
	await world.until(() => seen.length > 0);
	assert.deepEqual(seen, ['carol ada orders']);
});

test('a delayed job is not early, and survives a restart', async () => {
	const seenAtMs: number[] = [];
	await using world = await openWorld(() => void seenAtMs.push(world.clock.wallMs()));
	const startMs = world.clock.wallMs();
	await world.place(['bob'], { delayMs: 3_600_000 });
	await world.place(['bob'], { at: new Date(startMs + 7_200_000) });
	await world.until(() => world.clock.wallMs() > startMs + 1_800_000, 60_000);
	await world.restart();
	await world.until(() => seenAtMs.length === 2, 997);
	const [firstMs = 0, secondMs = 0] = seenAtMs.map((atMs) => atMs - startMs);
	assert.ok(firstMs >= 3_600_000 && firstMs < 3_660_000, `${firstMs}`);
	assert.ok(secondMs >= 7_200_000 && secondMs < 7_260_000, `${secondMs}`);
});

test('a job that fails runs again, and holds up only the jobs with its key', async () => {
	const seen: string[] = [];
	let failures = 3;
	await using world = await openWorld((to) => {
		if (to === 'bob' && failures-- > 0) throw new Error('the mail server is unavailable');
		seen.push(to);
	});
	await world.place(['bob', 'carol'], { key: 'same' });
	await world.place(['dave'], { key: 'other' });
	await world.until(() => seen.length === 3, 100);
	assert.deepEqual(seen, ['dave', 'bob', 'carol']);
});

test('a job whose command rejects it is not called again', async () => {
	let calls = 0;
	await using world = await openWorld((to, { errors }) => {
		calls++;
		if (to === 'bob') throw errors.unknownAddress({ to });
	});
	await world.place(['bob', 'carol'], { key: 'same' });
	await world.until(() => calls === 2);
	const endMs = world.clock.monotonicMs() + 60_000;
	await world.until(() => world.clock.monotonicMs() > endMs, 1_000);
	assert.equal(calls, 2);
	const { metrics } = world.fleet.telemetry;
	assert.match(metrics.prometheusText(), /flotilla_jobs\{.*state="failed"\} 1/);
});

test('a job that cannot run is rejected when it is enqueued, and the transaction fails', async () => {
	await using world = await openWorld(() => {});
	const rejected = async (options: object, reason: RegExp): Promise<void> => {
		await assert.rejects(world.place(['bob'], options), (error: Error) => {
			assert.match(String(error.cause), reason);
			return true;
		});
	};
	await rejected({ delayMs: -1 }, /`delayMs` is -1/);
	await rejected({ delayMs: Number.NaN }, /`delayMs` is NaN/);
	await rejected({ at: new Date('tomorrow') }, /`at` is Invalid Date/);
	await rejected({ at: new Date(), delayMs: 1 }, /both/);
	await rejected({ key: '' }, /`key` is '', but must be a string of 1 to 255 characters/);
	await rejected({ ifExists: 'keep' }, /`ifExists` needs a `jobKey`/);
	await rejected({ schedule: { everyMs: 1_000 } }, /`schedule` needs a `jobKey`/);
	const scheduled = (schedule: object) => ({ jobKey: 'a', schedule });
	await rejected({ ...scheduled({ everyMs: 1_000 }), delayMs: 1 }, /both `delayMs` and `schedule`/);
	await rejected(scheduled({ cron: '0 3 * * *' }), /`schedule` is \{ cron \}, but must be/);
	await rejected(scheduled({ cron: '0 3 * * *', timeZone: 'Mars' }), /'Mars' is not a time zone/);
	await rejected(scheduled({ everyMs: 1_000, missed: 'some' }), /missed is 'some'/);
	await assert.rejects(world.place([7 as never]), /to/);
});

test('a command runs at its times; those at which the app was closed are made up for once', async () => {
	await using world = await openWorld(() => {});
	await world.until(() => world.collected.length === 2, 500);
	assert.deepEqual(world.collected, [1, 2]);
	await world.restart(32 * 60_000);
	await world.until(() => world.collected.length === 4, 500);
	assert.deepEqual(world.collected.slice(2), [5, 6]);
});

test('a schedule that cannot be kept is rejected at startup', async () => {
	const directory = await mkdtemp(join(tmpdir(), 'jobs-'));
	const rejects = async (schedules: object, reason: RegExp, migrations?: []): Promise<void> => {
		const wrong = service(Mailer, { ...(migrations && { migrations }) }, () => ({
			commands: { deliver: () => {}, collect: () => {} },
			schedules,
		}));
		const starting = run(app('tested', [wrong]), { dataDir: join(directory, 'data') });
		await assert.rejects(starting, { code: 'FLOTILLA_SERVICE_INVALID', message: reason });
	};
	try {
		await rejects({ collect: { cron: '0 3 * *', timeZone: 'UTC' } }, /'collect'.*4 fields/, []);
		await rejects({ deliver: { everyMs: 10_000 } }, /without an input/, []);
		await rejects({ nothing: { everyMs: 10_000 } }, /no such command/, []);
	} finally {
		await rm(directory, { recursive: true, force: true });
	}
});

test('a service can enqueue jobs to itself', async () => {
	const directory = await mkdtemp(join(tmpdir(), 'jobs-'));
	const delivered = Promise.withResolvers<string>();
	const mailer = service(Mailer, { needs: { self: Mailer }, migrations: [] }, ({ tx }) => ({
		commands: {
			deliver: ({ to }) => delivered.resolve(to),
			collect: () => tx((t) => t.enqueue.self.deliver({ to: 'bob' })),
		},
	}));
	try {
		const options = { dataDir: join(directory, 'data'), logLevel: 'error' } as const;
		await using fleet = await run(app('tested', [mailer]), options);
		await fleet.client(Mailer).collect();
		assert.equal(await delivered.promise, 'bob');
	} finally {
		await rm(directory, { recursive: true, force: true });
	}
});

test('a job of an older major version has its heartbeats, and too much progress is rejected', async () => {
	const commands = { convert: { idempotent: true, timeoutMs: 1_000 } } as const;
	const Old = contract('studio', { version: 1, commands });
	const Current = contract('studio', { version: 2, commands });
	const clock = new ManualClock();
	const seen: unknown[] = [];
	const studio = service(Current, () => ({
		commands: {
			convert: async (_, { heartbeat, lastProgress, signal }) => {
				seen.push(lastProgress);
				for (let step = 1; step <= 5; step++) {
					await sleep(clock, 600, undefined);
					heartbeat({ step, isAborted: signal.aborted });
				}
				if (lastProgress === undefined) heartbeat('x'.repeat(5_000));
			},
		},
	}));
	const orders = service(Orders, { needs: { studio: Old }, migrations: [] }, ({ tx }) => ({
		commands: { place: () => tx((t) => t.enqueue.studio.convert()) },
	}));
	await using directory = await mkdtempDisposable(join(tmpdir(), 'jobs-'));
	const host = { ...nodeHost(), clock, logs: { write: () => {}, flush: async () => {} } };
	const fleet = await run(app('tested', [orders, studio, olderVersion(Old, Current, {})]), {
		dataDir: directory.path,
		host,
	});
	await fleet.client(Orders).place({ to: [] });
	for (let turn = 0; seen.length < 2 && turn < 10_000; turn++) {
		clock.advance(10);
		await new Promise(setImmediate);
	}
	await advancing(clock, fleet.close(), 100);
	assert.deepEqual(seen, [undefined, { step: 5, isAborted: false }]);
});
