import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { z } from 'zod';
import { callHandler } from '../../admin/testing-handlers.ts';
import { advancing } from '../../call/testing-advancing.ts';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import type { Client } from '../../contract/client.ts';
import { contract } from '../../contract/contract.ts';
import { sql } from '../../database/statements/sql.ts';
import type { Database } from '../../host/database.ts';
import { defaultLimits } from '../../limits.ts';
import { nodeHost } from '../../node/node-host.ts';
import type { Fleet } from '../../run/fleet.ts';
import { run } from '../../run/run.ts';
import { invokeAsPlatform } from '../../run/testing-origins.ts';
import { app } from '../../service/app.ts';
import type { Call, Environment } from '../../service/environment.ts';
import { type FeatureFactory, type FeatureParts, feature } from '../../service/feature.ts';
import type { Saga } from '../../service/saga.ts';
import { service } from '../../service/service.ts';
import { administerSagas } from './admin/administration.ts';
import { sagaLimits } from './limits.ts';

const Trip = z.object({ id: z.string() });
const Seats = contract('seats', {
	version: 1,
	queries: { look: {} },
	commands: {
		hold: { input: Trip, output: z.object({ seat: z.int() }), errors: { full: Trip } },
		release: { input: z.object({ seat: z.int() }) },
	},
});
const Trips = contract('trips', {
	version: 1,
	commands: {
		book: {
			input: Trip,
			output: z.object({ text: z.string() }),
			errors: { declined: Trip },
			http: 'POST /trips',
			auth: 'public',
			timeoutMs: 3_600_000,
		},
		/** Books a trip by a job. */
		bookLater: { input: Trip },
		/** Gives signals to a trip. */
		notify: { input: z.object({ id: z.string(), names: z.array(z.string()), data: z.json() }) },
	},
});

const stepAttempts = 5;
const needs = { seats: Seats, trips: Trips };
type Steps = Saga<typeof Trips, typeof needs>;
type Book = (
	s: Steps,
	trip: z.infer<typeof Trip>,
	parts: Environment<typeof Trips, typeof needs> & {
		readonly of: Call<(typeof Trips)['definition']['commands']['book']>;
	},
) => Promise<{ text: string }>;

interface World extends AsyncDisposable {
	readonly clock: ManualClock;
	/** The effects on the seats: `hold 1`, `release 1`. */
	readonly seats: string[];
	/** Set to make the next calls of the seats fail. */
	failures: number;
	readonly fleet: () => Fleet;
	readonly trips: () => Client<typeof Trips>;
	/** Lets the clock run until a promise settles. */
	during<T>(work: Promise<T>, stepMs?: number): Promise<T>;
	restart(): Promise<void>;
	/** Counts the idempotency records of the seats. */
	records(): Promise<number>;
	/** Does something with the last saga, as an operator. */
	operate(what: 'show' | 'retry' | 'compensate'): Promise<Shown | undefined>;
}

/** A saga as operators see it. */
interface Shown {
	readonly id: string;
	readonly steps?: readonly { readonly name: string }[];
}

/** Resolves when something has happened. */
async function until(isSo: () => boolean): Promise<void> {
	while (!isSo()) await setImmediate();
}

/** @param before Runs in the handler before `saga`. */
async function openWorld(
	book: Book,
	before?: (environment: Environment<typeof Trips, typeof needs>) => Promise<unknown>,
): Promise<World> {
	const directory = await mkdtemp(join(tmpdir(), 'sagas-'));
	const clock = new ManualClock();
	const seen: string[] = [];
	const world = { failures: 0 };
	const seats = service(Seats, { migrations: [] }, ({ tx }) => ({
		queries: { look: () => {} },
		commands: {
			hold: ({ id }, { errors }) => {
				if (world.failures-- > 0) throw new Error('the seats are in disorder');
				if (id === 'late') throw errors.full({ id });
				return tx(() => {
					const seat = seen.length;
					seen.push(`hold ${seat}`);
					return { seat };
				});
			},
			release: ({ seat }) =>
				tx(() => {
					seen.push(`release ${seat}`);
				}),
		},
	}));
	const trips = service(Trips, { needs, migrations: [] }, (environment) => ({
		commands: {
			book: async (trip, call) => {
				if (before) await before(environment);
				return environment.saga((s) => book(s, trip, { ...environment, of: call }));
			},
			bookLater: (trip) => environment.tx((t) => t.enqueue.trips.book(trip)),
			notify: ({ id, names, data }) =>
				environment.tx(async (t) => {
					for (const name of names) await t.signal(id, name, data);
				}),
		},
	}));
	const logs = { write: () => {}, flush: async () => {} };
	let database: Database | undefined;
	let ofServices: FeatureParts['units'] = new Map();
	const spy: FeatureFactory = ({ units }) => {
		database = units.get('trips')?.database;
		ofServices = units;
		return {};
	};
	const start = (): Promise<Fleet> =>
		run(app('tested', [seats, trips], { features: [feature({ name: 'spy', create: spy })] }), {
			dataDir: join(directory, 'data'),
			host: { ...nodeHost(), clock, logs },
			limits: { sagaStepAttempts: stepAttempts },
		});
	let fleet = await advancing(clock, start());
	return Object.assign(world, {
		clock,
		seats: seen,
		fleet: () => fleet,
		trips: () => fleet.client(Trips),
		during: <T>(work: Promise<T>, stepMs = 1) => advancing(clock, work, stepMs),
		restart: async () => {
			await advancing(clock, fleet.close(), 1_000);
			fleet = await advancing(clock, start());
		},
		records: async () => {
			const found = ofServices
				.get('seats')
				?.database.snapshot((session) =>
					session.query(sql`select count(*) as records from flotilla_once`),
				);
			return Number((await advancing(clock, Promise.resolve(found)))?.rows[0]?.records);
		},
		operate: async (what: Parameters<World['operate']>[0]) => {
			const queue = {
				database: database as Database,
				clock,
				wake: () => {},
				terminate: async () => [],
			};
			const ask = (operation: string, id?: string): Promise<readonly Shown[]> =>
				callHandler(administerSagas(new Map([['trips', queue]])), operation, { id });
			const [saga] = await advancing(clock, ask('list'));
			return (await advancing(clock, ask(what, saga?.id ?? '')))[0];
		},
		[Symbol.asyncDispose]: async () => {
			await advancing(clock, fleet.close(), 1_000);
			await rm(directory, { recursive: true, force: true });
		},
	});
}

const hold = (s: Steps, { call }: Parameters<Book>[2], id: string) =>
	s.step(`hold ${id}`, () => call.seats.hold({ id }), {
		compensate: ({ seat }) => call.seats.release({ seat }),
	});

test('a command waits for its saga, and a repeated command gets the same result', async () => {
	await using world = await openWorld(async (s, { id }, parts) => {
		const { seat } = await hold(s, parts, id);
		return s.tx('record', () => ({ text: `${id} has seat ${seat}` }));
	});
	const book = () => world.during(world.trips().book({ id: 'ada' }, { idempotencyKey: 'one' }));
	assert.deepEqual(await book(), { text: 'ada has seat 0' });
	assert.deepEqual(await book(), { text: 'ada has seat 0' });
	assert.deepEqual(world.seats, ['hold 0']);
});

test('a declared error compensates the steps, the last one first, and is the result', async () => {
	await using world = await openWorld(async (s, { id }, parts) => {
		await Promise.all(['a', 'b', 'c'].map((one) => hold(s, parts, one)));
		throw parts.of.errors.declined({ id });
	});
	const book = () => world.during(world.trips().try.book({ id: 'ada' }, { idempotencyKey: 'one' }));
	const first = await book();
	assert.equal(first.ok, false);
	assert.deepEqual(!first.ok && [first.error.code, first.error.data], ['declined', { id: 'ada' }]);
	assert.deepEqual(world.seats.slice(3), ['release 2', 'release 1', 'release 0']);
	assert.equal((await book()).ok, false);
	assert.equal(world.seats.length, 6);
});

test('an error of a called service that nobody catches compensates the saga, too', async () => {
	await using world = await openWorld(async (s, _, parts) => {
		await hold(s, parts, 'ada');
		await hold(s, parts, 'late');
		return { text: 'never' };
	});
	await assert.rejects(world.during(world.trips().book({ id: 'ada' })), {
		code: 'FLOTILLA_SAGA_COMPENSATED',
		effect: 'none',
		message: /seats@1\/hold failed with full/,
	});
	assert.deepEqual(world.seats, ['hold 0', 'release 0']);
});

test('a saga calls services only in its steps, but its handler may ask a query before', async () => {
	let hasCaught = false;
	await using world = await openWorld(
		async (s, trip, parts) => {
			const { seats } = parts.call;
			const rejected = { code: 'FLOTILLA_CALL_OUTSIDE_STEP', effect: 'none' };
			await hold(s, parts, 'ada');
			await Promise.all(
				[seats.look(), seats.hold(trip)].map((one) => assert.rejects(one, rejected)),
			);
			hasCaught = true;
			await hold(s, parts, 'bob');
			return { text: 'never' };
		},
		({ call }) => call.seats.look(),
	);
	await assert.rejects(world.during(world.trips().book({ id: 'ada' }), 100), {
		code: 'FLOTILLA_SAGA_FAILED',
		message: /FLOTILLA_CALL_OUTSIDE_STEP/,
	});
	assert.deepEqual([hasCaught, world.seats], [true, ['hold 0']]);
});

test('a handler that has called a command begins no saga, which would call it again', async () => {
	await using world = await openWorld(
		async () => ({ text: 'never' }),
		({ call }) => call.seats.hold({ id: 'ada' }),
	);
	const error = await world.during(world.trips().book({ id: 'ada' })).catch((thrown) => thrown);
	assert.deepEqual(world.seats, ['hold 0']);
	assert.match(String(error.cause), /cannot begin a saga after/);
});

test('a step that fails runs again until it succeeds; other steps do not', async () => {
	let begun = 0;
	await using world = await openWorld(async (s, _, parts) => {
		await s.step('begin', () => void begun++);
		const { seat } = await hold(s, parts, 'ada');
		return { text: `seat ${seat}` };
	});
	world.failures = 4;
	assert.deepEqual(await world.during(world.trips().book({ id: 'ada' }), 100), { text: 'seat 0' });
	assert.equal(begun, 1);
});

test('a saga sleeps and waits across restarts, and resumes when it is signalled', async () => {
	let id = '';
	await using world = await openWorld(async (s, _, parts) => {
		id = parts.of.commandId;
		await hold(s, parts, 'ada');
		await s.sleep('pause', 1_800_000);
		const courier = await s.wait('courier', z.object({ name: z.string() }), {
			timeoutMs: 7_200_000,
		});
		const second = await s.wait('second', z.string(), { timeoutMs: 60_000 });
		return { text: `${courier?.name} ${second}` };
	});
	const options = { idempotencyKey: 'one', timeoutMs: 10 } as const;
	await assert.rejects(world.during(world.trips().book({ id: 'ada' }, options)), {
		code: 'FLOTILLA_DEADLINE_EXCEEDED',
		effect: 'unknown',
	});
	const startMs = world.clock.wallMs();
	await world.restart();
	const notify = world.trips().notify({ id, names: ['courier'], data: { name: 'bob' } });
	await world.during(notify);
	const result = await world.during(
		world.trips().book({ id: 'ada' }, { idempotencyKey: 'one' }),
		10_000,
	);
	assert.deepEqual(result, { text: 'bob undefined' });
	assert.ok(world.clock.wallMs() - startMs >= 1_860_000);
	assert.deepEqual(world.seats, ['hold 0']);
});

test('a job that is repeated after its saga was compensated succeeds again', async () => {
	let hasEnded = async (): Promise<boolean> => false;
	await using world = await openWorld(async (_, trip, { of, sagaStatus }) => {
		hasEnded = async () => (await sagaStatus(of.commandId))?.hasEnded === true;
		throw of.errors.declined(trip);
	});
	const options = { idempotencyKey: 'flotilla:job:one', origin: { kind: 'job' } } as const;
	const job = () => invokeAsPlatform(world.fleet(), [Trips, 'book'], { id: 'ada' }, options);
	await world.during(job());
	while (!(await world.during(hasEnded()))) await setImmediate();
	await world.during(job());
});

test('a job whose command is a saga ends when the saga has begun', async () => {
	let id = '';
	await using world = await openWorld(async (s, _, parts) => {
		id = parts.of.commandId;
		await s.wait('never', z.string());
		return { text: 'signalled' };
	});
	await world.during(world.trips().bookLater({ id: 'ada' }));
	const { metrics } = world.fleet().telemetry;
	const jobsSent = /flotilla_jobs\{[^}]*"trips",state="due"\} 0/;
	await world.during(
		(async () => {
			while (id === '' || !jobsSent.test(metrics.prometheusText())) await setImmediate();
		})(),
		1_000,
	);
	assert.doesNotMatch(
		metrics.prometheusText(),
		/flotilla_jobs\{.*state="(delayed|retrying|failed)"\} [1-9]/,
	);
});

test('more sagas than may run at once wait for their turn in the database', async () => {
	let running = 0;
	let most = 0;
	await using world = await openWorld(async (s, { id }) => {
		await s.step('run', async () => {
			most = Math.max(most, ++running);
			await setImmediate();
			running--;
		});
		return { text: id };
	});
	const ids = Array.from({ length: defaultLimits.sagaConcurrency + 200 }, (_, index) => `${index}`);
	const results = await world.during(Promise.all(ids.map((id) => world.trips().book({ id }))));
	assert.deepEqual(
		results.map(({ text }) => text),
		ids,
	);
	assert.ok(most > 1 && most <= defaultLimits.sagaConcurrency, `${most}`);
});

test('sagas that wait for others leave them the places that they need', async () => {
	let outside = 0;
	await using world = await openWorld(async (s, { id }, { call }) => {
		if (id === 'inner') return { text: id };
		outside++;
		await s.step('wait for all', () => until(() => outside >= defaultLimits.sagaConcurrency));
		return s.step('call', () => call.trips.book({ id: 'inner' }));
	});
	const ids = Array.from({ length: defaultLimits.sagaConcurrency + 10 }, (_, index) => `${index}`);
	const startMs = world.clock.monotonicMs();
	await world.during(Promise.all(ids.map((id) => world.trips().book({ id }))));
	assert.ok(world.clock.monotonicMs() - startMs < 10_000);
});

test('an input that is too long begins no saga', async () => {
	await using world = await openWorld(async (_, { id }) => ({ text: id.slice(0, 1) }));
	// The JSON around the id has 9 characters.
	const book = (length: number) => world.during(world.trips().book({ id: 'x'.repeat(length) }));
	assert.deepEqual(await book(defaultLimits.sagaInputLength - 9), { text: 'x' });
	await assert.rejects(book(defaultLimits.sagaInputLength - 8), {
		message: /more than 5500000 \(limit 'sagaInputLength'\)/,
	});
});

test('a saga that a guest has begun returns its result to the same person after signing in', async () => {
	await using world = await openWorld(async (s, _, parts) => {
		const { seat } = await hold(s, parts, 'ada');
		await s.sleep('pause', 60_000);
		return { text: `seat ${seat}` };
	});
	const options = { idempotencyKey: 'one', timeoutMs: 10 } as const;
	await assert.rejects(world.during(world.trips().book({ id: 'ada' }, options)));
	const principal = { subject: 'ada', issuer: 'test', scopes: [] };
	const member = world.fleet().client(Trips, { principal });
	const result = await world.during(member.book({ id: 'ada' }, { idempotencyKey: 'one' }), 1_000);
	assert.deepEqual(result, { text: 'seat 0' });
	assert.deepEqual(world.seats, ['hold 0']);
});

test('a saga has a limited number of signals', async () => {
	let id = '';
	await using world = await openWorld(async (s, _, parts) => {
		id = parts.of.commandId;
		return { text: await s.wait('end', z.string()) };
	});
	const result = world.trips().book({ id: 'ada' });
	await world.during(until(() => id !== ''));
	const notify = (names: string[]) =>
		world.during(world.trips().notify({ id, names, data: 'done' }));
	const others = Array.from({ length: sagaLimits.queuedSignals - 1 }, (_, index) => `${index}`);
	await notify(others);
	await notify(['end']);
	assert.deepEqual(await world.during(result), { text: 'done' });
	const next = world.trips().book({ id: 'bob' });
	const first = id;
	await world.during(until(() => id !== first));
	await assert.rejects(notify([...others, 'end', 'one more']), {
		code: 'FLOTILLA_OVERLOADED',
		details: { isOfOneItem: true },
	});
	await notify(['end']);
	await world.during(next);
});

test('signals of one name queue up, and each wait takes the next one that it can read', async () => {
	let id = '';
	await using world = await openWorld(async (s, _, parts) => {
		id = parts.of.commandId;
		await s.sleep('pause', 3_600_000);
		const first = await s.wait('review', z.string());
		await s.step('review', () => 'a step may have the same name');
		const second = await s.wait('review', z.string());
		const third = await s.wait('review', z.string(), { timeoutMs: 1_000 });
		return { text: `${first} ${second} ${third}` };
	});
	const result = world.trips().book({ id: 'ada' }, { timeoutMs: 7_200_000 });
	await world.during(until(() => id !== ''));
	const startMs = world.clock.wallMs();
	for (const data of ['one', 7, 'two']) {
		await world.during(world.trips().notify({ id, names: ['sleep', 'review'], data }));
	}
	assert.deepEqual(await world.during(result, 10_000), { text: 'one two undefined' });
	assert.ok(world.clock.wallMs() - startMs >= 3_600_000);
});

test('a signal or a time reaches a saga although another of its steps still runs', async () => {
	let id = '';
	const slow = Promise.withResolvers<string>();
	await using world = await openWorld(async (s, _, parts) => {
		id = parts.of.commandId;
		const [text] = await Promise.all([
			s.step('slow', () => slow.promise),
			s.sleep('pause', 1_000).then(() => s.step('warn', () => void world.seats.push('late'))),
			s.wait('end', z.string()).then((end) => s.step('end', () => slow.resolve(end))),
		]);
		return { text };
	});
	const result = world.trips().book({ id: 'ada' });
	await world.during(
		until(() => world.seats.length > 0),
		100,
	);
	await world.during(world.trips().notify({ id, names: ['end'], data: 'signalled' }));
	assert.deepEqual(await world.during(result, 100), { text: 'signalled' });
});

test('a step that is rejected after one of its calls took effect never counts as without effect', async () => {
	let isRepaired = false;
	await using world = await openWorld(async (s, _, { call, of }) => {
		const { rejection } = await s.step(
			'two calls',
			async () => {
				const { seat } = await call.seats.hold({ id: 'ada' });
				const second = await call.seats.try.hold({ id: 'late' });
				if (!second.ok && !isRepaired) throw second.error;
				return { seat, rejection: second.ok ? undefined : second.error.data };
			},
			{ compensate: ({ seat }) => call.seats.release({ seat }) },
		);
		if (rejection) throw of.errors.declined(rejection);
		return { text: 'never' };
	});
	const book = (timeoutMs: number) =>
		world.during(
			world
				.trips()
				.book({ id: 'ada' }, { timeoutMs, idempotencyKey: 'one' })
				.catch((error) => error),
			100,
		);
	const { effect } = await book(600_000);
	assert.deepEqual([effect, world.seats], ['unknown', ['hold 0']]);
	isRepaired = true;
	await world.operate('retry');
	assert.deepEqual((await book(60_000)).code, 'declined');
	assert.deepEqual(world.seats, ['hold 0', 'release 0']);
});

test('a step that resumes after months does not take effect again, and its record ends with the saga', async () => {
	let isRepaired = false;
	await using world = await openWorld(async (s, _, { call }) => {
		const { seat } = await s.step('hold', async () => {
			const held = await call.seats.hold({ id: 'ada' });
			if (!isRepaired) throw new TypeError('a bug behind the call');
			return held;
		});
		return { text: `seat ${seat}` };
	});
	const options = { idempotencyKey: 'one', timeoutMs: 60_000 } as const;
	await assert.rejects(world.during(world.trips().book({ id: 'ada' }, options), 100));
	const pass = async (days: number) => {
		const endMs = world.clock.monotonicMs() + days * 86_400_000;
		await world.during(
			until(() => world.clock.monotonicMs() > endMs),
			1_800_000,
		);
	};
	await pass(60);
	assert.equal(await world.records(), 1);
	isRepaired = true;
	await world.operate('retry');
	const result = await world.during(world.trips().book({ id: 'ada' }, options), 100);
	assert.deepEqual([result.text, world.seats], ['seat 0', ['hold 0']]);
	await pass(2);
	assert.equal(await world.records(), 0);
});

test('a compensation while a step runs keeps the parallel steps behind it from taking effect', async () => {
	const holding = Promise.withResolvers<void>();
	await using world = await openWorld(async (s, _, parts) => {
		await hold(s, parts, 'first');
		await s.step('wait', () => holding.promise);
		await Promise.all(['second', 'third'].map((id) => hold(s, parts, id)));
		return { text: 'never' };
	});
	const result = world.trips().book({ id: 'ada' });
	await world.during(until(() => world.seats.length > 0));
	await world.operate('compensate');
	holding.resolve();
	await assert.rejects(world.during(result, 100), {
		code: 'FLOTILLA_SAGA_COMPENSATED',
		effect: 'none',
	});
	assert.deepEqual(world.seats, ['hold 0', 'release 0']);
});

test('a saga that waits forever can be shown and compensated', async () => {
	await using world = await openWorld(async (s) => ({ text: await s.wait('end', z.string()) }));
	const result = world.trips().book({ id: 'ada' });
	let shown = await world.operate('show');
	while (!shown?.steps?.length) shown = await world.operate('show');
	assert.equal(shown.steps[0]?.name, 'wait end');
	await world.operate('compensate');
	await assert.rejects(world.during(result, 100), { code: 'FLOTILLA_SAGA_COMPENSATED' });
});

test('a process that stops does not wait for a saga that waits', async () => {
	await using world = await openWorld(async (s) => ({ text: await s.wait('end', z.string()) }));
	const result = world.trips().book({ id: 'ada' }, { idempotencyKey: 'one' });
	const rejected = assert.rejects(result, { code: 'FLOTILLA_UNAVAILABLE', effect: 'unknown' });
	const { metrics } = world.fleet().telemetry;
	await world.during(
		(async () => {
			while (!/db_namespace="trips".*outcome="ok"/.test(metrics.prometheusText())) {
				await setImmediate();
			}
		})(),
	);
	const startMs = world.clock.monotonicMs();
	await world.during(world.fleet().close(), 10);
	await rejected;
	assert.ok(world.clock.monotonicMs() - startMs < defaultLimits.drainMs);
});

test('an error that does not match its contract fails the saga instead of running it forever', async () => {
	let attempts = 0;
	await using world = await openWorld(async (_, __, { of }) => {
		attempts++;
		throw of.errors.declined({ id: 7 as never });
	});
	const result = world.trips().book({ id: 'ada' }, { timeoutMs: 600_000 });
	await assert.rejects(world.during(result, 100), { code: 'FLOTILLA_SAGA_FAILED' });
	assert.equal(attempts, stepAttempts);
});

test('a version without the command does not start, or leaves its sagas to one that has it', async () => {
	const dataDir = await mkdtemp(join(tmpdir(), 'sagas-'));
	const clock = new ManualClock();
	const host = { ...nodeHost(), clock, logs: { write: () => {}, flush: async () => {} } };
	const Older = contract('tours', { version: 1, commands: { walk: {} } });
	const Newer = contract('tours', { version: 1, commands: { walk: {}, tour: {} } });
	const older = service(Older, { migrations: [] }, () => ({ commands: { walk: () => {} } }));
	const newer = service(Newer, { migrations: [] }, ({ saga }) => ({
		commands: { walk: () => {}, tour: () => saga((s) => s.sleep('pause', 10_000)) },
	}));
	const options = { idempotencyKey: 'one', timeoutMs: 1_000 };
	const tour = async (stepMs: number): Promise<unknown> => {
		const fleet = await advancing(clock, run(app('tested', [newer]), { dataDir, host }));
		const result = fleet.client(Newer).try.tour(undefined, options);
		const ended = await advancing(
			clock,
			result.catch(({ code }) => code),
			stepMs,
		);
		await advancing(clock, fleet.close(), 1_000);
		return ended;
	};
	assert.equal(await tour(10), 'FLOTILLA_DEADLINE_EXCEEDED');
	const startOlder = (limits = {}) =>
		advancing(clock, run(app('tested', [older]), { dataDir, host, limits }));
	await assert.rejects(startOlder(), {
		message: /tours@1\/tour \S+: this version does not have its/,
	});
	const fleet = await startOlder({ sagaReplayChecks: 0 });
	const startMs = clock.monotonicMs();
	await advancing(
		clock,
		until(() => clock.monotonicMs() > startMs + 120_000),
		100,
	);
	await advancing(clock, fleet.close(), 1_000);
	assert.deepEqual(await tour(1), { ok: true, value: undefined });
	await rm(dataDir, { recursive: true, force: true });
});
