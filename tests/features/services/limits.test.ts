import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gateway, gatewayLimitTable } from '@flotilla/gateway';
import { FlotillaError, sql } from 'flotilla';
import { type Databases, nodeHost } from 'flotilla/engine';
import { aggregate } from 'flotilla/event-sourcing';
import { limitTable } from 'flotilla/internal';
import { projection } from 'flotilla/projections';
import type { Limits } from 'flotilla/run';
import { z } from 'zod';
import { invokeAsPlatform, madeNow } from '../../../packages/flotilla/src/run/testing-origins.ts';
import { Bench, Lab, never } from './testing-lab.ts';

const [hourMs, dayMs] = [3_600_000, 86_400_000];
const times = <T>(count: number, make: (index: number) => T): T[] =>
	Array.from({ length: count }, (_, index) => make(index));
const user = { subject: 'ada', scopes: [] };
const issuer = { issuer: 'lab' };

/** Matches an error that names a limit and its value. */
const exceeded = (name: keyof Limits, value: number): RegExp =>
	new RegExp(`\\b${value}\\b.*limit '${name}'`);

/** Asserts that a time is the limit, plus at most a poll interval. */
function assertAbout(actualMs: number, limitMs: number, slackMs = limitMs / 5): void {
	assert.ok(actualMs >= limitMs && actualMs <= limitMs + slackMs, `${actualMs} ms, not ${limitMs}`);
}

/** Work that takes 100 ms, and records how much of it overlaps. */
function overlapping({ clock }: Bench) {
	const seen = { started: 0, ended: 0, most: 0 };
	const work = async (): Promise<void> => {
		seen.most = Math.max(seen.most, ++seen.started - seen.ended);
		await new Promise<void>((resolve) => clock.setTimer(100, resolve));
		seen.ended++;
	};
	return { seen, work };
}

/** Calls a query that never ends, and waits until its handler runs. */
async function hang(bench: Bench): Promise<{ readonly call: Promise<unknown> }> {
	const started = Promise.withResolvers<void>();
	const call = bench.client.query(
		bench.input(() => {
			started.resolve();
			return never;
		}),
	);
	call.catch(() => {});
	await started.promise;
	return { call };
}

/** The tests of the PostgreSQL engine show that it obeys the limits which it is given. */
async function reachesTheEngine(bench: Bench, value: number, name: keyof Limits): Promise<void> {
	const given: unknown[] = [];
	const open: Databases['open'] = (service, options) => {
		given.push(options.limits?.[name]);
		return nodeHost().databases.open(service, options);
	};
	await bench.start({}, { databases: { open } });
	assert.deepEqual(given, [value]);
}

/** SQLite files that claim to be shared, so that their services use leases. */
const sharedDatabases: Databases = {
	open: async (service, options) =>
		Object.assign(await nodeHost().databases.open(service, options), { kind: 'server' }),
};

type Check = (bench: Bench, value: number, name: keyof Limits) => Promise<void>;

const emitOne = (bench: Bench) =>
	bench.inCommand(({ tx }) => tx((t) => t.emit.noted({ key: 'a', text: '' })));

/** Starts work of each kind whose attempts run `attempt`. */
const startWork = {
	async subscriber(bench, attempt) {
		bench.onNoted = attempt;
		await emitOne(bench);
	},
	async job(bench, attempt) {
		const input = bench.input(attempt);
		await bench.inCommand(({ tx }) => tx((t) => t.enqueue.lab.command(input)));
	},
	async step(bench, attempt) {
		bench.client
			.command(bench.input(({ saga }) => saga((s) => s.step('one', attempt))))
			.catch(() => {});
	},
	async compensation(bench, compensate) {
		const input = bench.input(({ saga }, { errors }) =>
			saga(async (s) => {
				await s.step('one', () => {}, { compensate });
				throw errors.declined({});
			}),
		);
		bench.client.command(input).catch(() => {});
	},
	async projection(bench, noted) {
		const tables = { notes: { columns: 'text text primary key' } };
		await bench.start({
			projections: [
				projection('broken', { version: 1, tables, from: { lab: Lab }, on: { lab: { noted } } }),
			],
		});
		await emitOne(bench);
	},
} satisfies Record<string, (bench: Bench, attempt: () => never) => Promise<void>>;

/** Starts work that always fails, and returns the growing list of the times of its attempts. */
async function failing(bench: Bench, kind: keyof typeof startWork): Promise<readonly number[]> {
	const attempts: number[] = [];
	await startWork[kind](bench, () => {
		attempts.push(bench.clock.monotonicMs());
		throw new Error('it always fails');
	});
	return attempts;
}

const stopsRetrying =
	(kind: keyof typeof startWork): Check =>
	async (bench, value) => {
		const attempts = await failing(bench, kind);
		await bench.until(() => attempts.length >= value, 100);
		const endMs = bench.clock.monotonicMs() + 120_000;
		await bench.until(() => bench.clock.monotonicMs() >= endMs, 1_000);
		assert.equal(attempts.length, value);
	};

/** Without the limit, twelve attempts take minutes. */
const capsBackoff =
	(kind: keyof typeof startWork): Check =>
	async (bench, value) => {
		const attempts = await failing(bench, kind);
		const tookMs = await bench.until(() => attempts.length >= 12, value / 10);
		assert.ok(tookMs <= 12 * 3 * value, `${tookMs} ms`);
	};

/** Each test sets one of these. The compiler demands a value and a check for a new limit. */
const values: Limits = {
	drainMs: 3_000,
	callTimeoutMs: 25_000,
	admissionDelayMs: 200,
	callsInFlight: 2,
	streamingCalls: 1,
	callDepth: 3,
	callsPerService: 1,
	callAttempts: 1,
	callBackoffMaxMs: 20,
	queryHedgeMs: 50,
	instanceStallMs: 128,
	peerTimeoutMs: 15_000,
	idempotencyRetentionMs: 30 * dayMs,
	rowsPerQuery: 10,
	queuedTransactions: 100,
	databaseConnections: 3,
	databaseConnectionsPerProcess: 20,
	statementTimeoutMs: 500,
	migrationWaitMs: 700,
	leaseMs: 20_000,
	healthCheckTimeoutMs: 200,
	eventLength: 2_000_000,
	eventsPerTransaction: 128,
	subscriberConcurrency: 1,
	eventRetentionMs: dayMs,
	inactiveReaderRetentionMs: 2 * dayMs,
	jobInputLength: 1_024,
	jobsPerTransaction: 2,
	jobTimeoutMs: 30_000,
	jobConcurrency: 80,
	urgentJobReserve: 3,
	missedRuns: 2,
	pendingJobs: 2,
	rejectedJobRetentionMs: hourMs,
	sagaInputLength: 1_024,
	sagaValueLength: 1_000_000,
	sagaSteps: 10,
	sagaStepTimeoutMs: 3_000,
	sagaReplayChecks: 0,
	sagaConcurrency: 2,
	pendingSagas: 1,
	sagaRetentionMs: hourMs,
	projectionWaitMs: 500,
	projectionIntervalMs: 3_000,
	eventsPerSnapshot: 2,
	lockTtlMs: 40_000,
	lockWaitMs: 2_000,
	electionTtlMs: 40_000,
	sessionTtlMs: hourMs,
	accessTokenTtlMs: 60_500,
	sessionsPerUser: 2,
	signingKeyRotationMs: 2 * dayMs,
	workCrashes: 2,
	subscriberAttempts: 2,
	subscriberBackoffMaxMs: 100,
	jobAttempts: 2,
	jobBackoffMaxMs: 1_000,
	sagaStepAttempts: 2,
	sagaCompensationAttempts: 2,
	sagaBackoffMaxMs: 1_000,
	projectionAttempts: 2,
	projectionBackoffMaxMs: 100,
};

/** Each check fails with the default of its limit. */
const checks: Record<keyof Limits, Check> = {
	async drainMs(bench, value, name) {
		const { call } = await hang(bench);
		const closing = bench.fleet.close();
		assertAbout(await bench.timeOf(call, 10), value);
		await assert.rejects(call, exceeded(name, value));
		await closing;
	},
	async callTimeoutMs(bench, value) {
		const { call } = await hang(bench);
		assertAbout(await bench.timeOf(call, 500), value);
		await assert.rejects(call, { code: 'FLOTILLA_DEADLINE_EXCEEDED' });
	},
	async admissionDelayMs(bench, value, name) {
		const database = bench.parts.units.get('lab')?.database ?? assert.fail();
		await database.prepare('blocker', (session) => session.query(sql`create table held (n int)`));
		let runs = 0;
		const write = () => bench.client.command(bench.input(({ tx }) => tx(() => void runs++)));
		const blocked = Promise.all(times(100, write));
		await bench.timeOf(bench.client.query(bench.input(() => {})), 0);
		const startMs = bench.clock.monotonicMs();
		await bench.until(() => bench.clock.monotonicMs() >= startMs + 4 * value, 10);
		const rejected = write();
		assert.equal(await bench.timeOf(rejected, 0), 0);
		await assert.rejects(rejected, { code: 'FLOTILLA_OVERLOADED', effect: 'none' });
		await assert.rejects(rejected, new RegExp(`transactions of lab \\(limit '${name}'`));
		await database.decide('blocker', 'abort');
		await blocked;
		assert.equal(runs, 100);
	},
	async callsInFlight(bench, value, name) {
		await Promise.all(times(value, () => hang(bench)));
		await assert.rejects(bench.client.query(bench.input(() => {})), exceeded(name, value));
	},
	async streamingCalls(bench, value, name) {
		await bench.client.watch()[Symbol.asyncIterator]().next();
		await assert.rejects(
			async () => bench.client.watch()[Symbol.asyncIterator]().next(),
			exceeded(name, value),
		);
	},
	async callDepth(bench, value, name) {
		const input: { id: number } = bench.input(({ call }) => call.lab.query(input));
		await assert.rejects(bench.client.query(input), exceeded(name, value));
	},
	async callsPerService(bench, value, name) {
		await bench.startCaller(1);
		await hang(bench);
		await assert.rejects(bench.client.query(bench.input(() => {})), exceeded(name, value));
	},
	async callAttempts(bench) {
		await bench.startCaller(0);
		const call = bench.client.query({ id: 0 });
		assert.equal(await bench.timeOf(call, 0), 0);
		await assert.rejects(call, { code: 'FLOTILLA_UNAVAILABLE' });
	},
	async callBackoffMaxMs(bench, value) {
		await bench.startCaller(0);
		const tookMs = await bench.timeOf(bench.client.query({ id: 0 }), 1);
		assert.ok(tookMs <= limitTable.callAttempts.default * value, `${tookMs} ms`);
	},
	async queryHedgeMs(bench, value) {
		await bench.startCaller(2);
		let runs = 0;
		const call = bench.client.query(bench.input(() => (++runs === 1 ? never : undefined)));
		await bench.until(() => runs === 1);
		// The wheel of deadlines has ticks of 16 ms.
		bench.clock.advance(value + 16);
		await bench.until(() => runs === 2);
		await call;
	},
	async instanceStallMs(bench, value) {
		await bench.startCaller(2);
		let runs = 0;
		const call = bench.client.command(bench.input(() => (++runs === 1 ? never : undefined)));
		await bench.until(() => runs === 1);
		// Within one turn, no response to the ping can arrive.
		for (let check = 0; check < 5; check++) bench.clock.advance(value / 4);
		await bench.until(() => runs === 2);
		await call;
	},
	async peerTimeoutMs(bench, value) {
		await bench.startCaller(1);
		let isAsked = false;
		bench.servers[0]?.peers.handle('stall', () => {
			isAsked = true;
			return never;
		});
		const request = bench.parts.peers.request({ service: 'lab' }, 'stall', '');
		await bench.until(() => isAsked);
		bench.clock.advance(value);
		await bench.timeOf(request, 0);
		await assert.rejects(request, new RegExp(`within ${value} ms`));
	},
	async idempotencyRetentionMs(bench, value) {
		let runs = 0;
		const input = bench.input(({ tx }) => tx(() => void runs++));
		const runsAfter = async (ms: number): Promise<number> => {
			bench.clock.advance(ms);
			await bench.client.command(input, { idempotencyKey: 'order-1' });
			return runs;
		};
		assert.deepEqual(
			[await runsAfter(0), await runsAfter(value - dayMs), await runsAfter(2 * dayMs)],
			[1, 1, 2],
		);
	},
	async rowsPerQuery(bench, value, name) {
		const select = (rows: number) =>
			bench.inCommand(({ read }) =>
				read(
					(t) => t.all(z.object({ n: z.int() }))`
						with recursive numbers (n) as (select 1 union all select n + 1 from numbers where n < ${rows})
						select n from numbers`,
				),
			);
		assert.equal((await select(value)).length, value);
		await assert.rejects(select(value + 1), exceeded(name, value));
	},
	async queuedTransactions(bench, value, name) {
		const reads = times(2 * value, () => bench.count('flotilla_once'));
		await assert.rejects(Promise.all(reads), exceeded(name, value));
		await Promise.allSettled(reads);
	},
	async workCrashes(bench, value) {
		const { attempts } = bench.parts.units.get('lab') ?? assert.fail();
		const crash = new FlotillaError('FLOTILLA_CONNECTION_LOST', 'It crashed.', {
			details: { interrupted: 'event' },
		});
		for (let crashes = 1; crashes <= value; crashes++) {
			const attempt = attempts.run('the work', () => Promise.reject(crash), { request: 'event' });
			await bench.timeOf(attempt, 100);
			await assert.rejects(attempt, { details: { crashes, isFinal: crashes === value } });
		}
	},
	subscriberAttempts: stopsRetrying('subscriber'),
	subscriberBackoffMaxMs: capsBackoff('subscriber'),
	jobAttempts: stopsRetrying('job'),
	jobBackoffMaxMs: capsBackoff('job'),
	sagaStepAttempts: stopsRetrying('step'),
	sagaCompensationAttempts: stopsRetrying('compensation'),
	sagaBackoffMaxMs: capsBackoff('compensation'),
	projectionAttempts: stopsRetrying('projection'),
	projectionBackoffMaxMs: capsBackoff('projection'),
	databaseConnections: reachesTheEngine,
	databaseConnectionsPerProcess: reachesTheEngine,
	statementTimeoutMs: reachesTheEngine,
	migrationWaitMs: reachesTheEngine,
	async leaseMs(bench, value) {
		await bench.inCommand(({ tx }) =>
			tx(
				(t) =>
					t.run`insert into flotilla_leases (name, holder, renewal) values ('jobs/crashed', 'crashed', 1)`,
			),
		);
		await bench.start({}, { databases: sharedDatabases });
		const isTaken = async () =>
			(await bench.count("flotilla_leases where holder = 'crashed'")) === 0;
		assertAbout(await bench.until(isTaken, 100), value);
	},
	async healthCheckTimeoutMs(bench, value) {
		const database = bench.parts.units.get('lab')?.database ?? assert.fail();
		const stall = Promise.withResolvers<void>();
		const snapshot = database.snapshot.bind(database);
		database.snapshot = (work) => stall.promise.then(() => snapshot(work));
		const health = bench.fleet.health();
		assertAbout(await bench.timeOf(health, 10), value);
		stall.resolve();
		assert.equal((await health).ready, false);
	},
	async eventLength(bench, value, name) {
		const emit = (length: number) =>
			bench.inCommand(({ tx }) => tx((t) => t.emit.noted({ key: 'a', text: 'x'.repeat(length) })));
		let delivered = 0;
		bench.onNoted = () => delivered++;
		await emit(value - 100);
		await bench.until(() => delivered === 1);
		await assert.rejects(emit(value), exceeded(name, value));
	},
	async eventsPerTransaction(bench, value, name) {
		const emit = (count: number) =>
			bench.inCommand(({ tx }) =>
				tx((t) => times(count, () => t.emit.noted({ key: 'a', text: '' }))),
			);
		await assert.rejects(emit(value + 1), exceeded(name, value));
		await emit(value);
	},
	async subscriberConcurrency(bench) {
		// A subscriber runs inside its transaction, so count those.
		const unit = bench.parts.units.get('lab') ?? assert.fail();
		let [open, most, ended] = [0, 0, 0];
		const transaction = unit.transaction.bind(unit);
		await bench.inCommand(({ tx }) =>
			tx((t) => {
				times(4, (key) => t.emit.noted({ key: `${key}`, text: '' }));
				unit.transaction = (...given) => {
					most = Math.max(most, ++open);
					return transaction(...given).finally(() => {
						open--;
						ended++;
					});
				};
			}),
		);
		await bench.until(() => ended === 4);
		assert.equal(most, 1);
	},
	async eventRetentionMs(bench, value) {
		await bench.inCommand(({ tx }) =>
			tx((t) => times(3, () => t.emit.noted({ key: 'a', text: '' }))),
		);
		const isDeleted = async () => (await bench.count('flotilla_log')) < 3;
		assertAbout(await bench.until(isDeleted, hourMs / 4), value);
	},
	async inactiveReaderRetentionMs(bench, value) {
		await bench.inCommand(({ tx }) =>
			tx(
				(t) => t.run`
					insert into flotilla_readers (reader, position, renewed_at_ms) values ('gone', 0, ${bench.clock.wallMs()})`,
			),
		);
		const isDropped = async () =>
			(await bench.count("flotilla_readers where reader = 'gone'")) === 0;
		assertAbout(await bench.until(isDropped, hourMs / 2), value);
	},
	async jobInputLength(bench, value, name) {
		const input = { ...bench.input(() => {}), padding: 'x'.repeat(value) };
		await assert.rejects(
			bench.inCommand(({ tx }) => tx((t) => t.enqueue.lab.command(input))),
			exceeded(name, value),
		);
	},
	async jobsPerTransaction(bench, value, name) {
		const input = bench.input(() => {});
		const enqueue = (count: number) =>
			bench.inCommand(({ tx }) => tx((t) => times(count, () => t.enqueue.lab.command(input))));
		await assert.rejects(enqueue(value + 1), exceeded(name, value));
		await enqueue(value);
	},
	async jobTimeoutMs(bench, value, name) {
		const aborted = Promise.withResolvers<never>();
		const input = bench.input((_, { signal }) => {
			signal.addEventListener('abort', () => aborted.reject(signal.reason));
			return aborted.promise;
		});
		await bench.inCommand(({ tx }) => tx((t) => t.enqueue.lab.untimed(input)));
		assertAbout(await bench.timeOf(aborted.promise, 100), value);
		await assert.rejects(aborted.promise, exceeded(name, value));
	},
	async jobConcurrency(bench, value) {
		const { seen, work } = overlapping(bench);
		const input = bench.input(work);
		await bench.inCommand(({ tx }) => tx((t) => times(value, () => t.enqueue.lab.command(input))));
		await bench.until(() => seen.started >= value / 2);
		await bench.until(() => seen.ended === value, 10);
		assert.equal(seen.most, value / 2, 'one command may use half');
	},
	async urgentJobReserve(bench, value) {
		const { seen, work } = overlapping(bench);
		const input = bench.input(work);
		const enqueue = (priority: 'normal' | 'background', count: number) =>
			bench.inCommand(({ tx }) =>
				tx((t) => times(count, () => t.enqueue.lab.command(input, { priority }))),
			);
		const share = limitTable.jobConcurrency.default / 2;
		await enqueue('background', share);
		await bench.until(() => seen.started === share);
		await enqueue('normal', 10);
		await bench.until(() => seen.started > share);
		await bench.until(() => seen.ended === share + 10, 10);
		assert.equal(seen.most, share + value);
	},
	async missedRuns(bench, value) {
		let runs = 0;
		const input = bench.input(() => void runs++);
		const options = { jobKey: 'a', schedule: { everyMs: hourMs, missed: 'all' } } as const;
		await bench.inCommand(({ tx }) => tx((t) => t.enqueue.lab.command(input, options)));
		bench.clock.advance(10 * hourMs);
		const isPlanned = async () =>
			(await bench.count(`flotilla_jobs where due_ms > ${bench.clock.wallMs()}`)) === 1;
		await bench.until(isPlanned, 10);
		assert.equal(runs, 1 + value);
	},
	async pendingJobs(bench, value, name) {
		const input = bench.input(() => {});
		const enqueue = () =>
			bench.inCommand(({ tx }) => tx((t) => t.enqueue.lab.command(input, { delayMs: dayMs })));
		await Promise.all(times(value, enqueue));
		await bench.start();
		await bench.until(
			() =>
				enqueue().then(
					() => false,
					(error) => exceeded(name, value).test(error.message),
				),
			100,
		);
	},
	async rejectedJobRetentionMs(bench, value) {
		const input = bench.input((_, { errors }) => Promise.reject(errors.declined({})));
		await bench.inCommand(({ tx }) => tx((t) => t.enqueue.lab.command(input)));
		assertAbout(
			await bench.until(async () => (await bench.count('flotilla_jobs')) === 0, 60_000),
			value,
		);
	},
	async sagaInputLength(bench, value, name) {
		const input = {
			...bench.input(({ saga }) => saga(async () => {})),
			padding: 'x'.repeat(value),
		};
		await assert.rejects(bench.client.command(input), exceeded(name, value));
	},
	async sagaValueLength(bench, value, name) {
		const step = () => 'x'.repeat(value - 2);
		await bench.timeOf(
			bench.client.command(bench.input(({ saga }) => saga((s) => s.step('large', step)))),
			0,
		);
		await assert.rejects(
			bench.inCommand(({ tx }) => tx((t) => t.signal('id', 'name', 'x'.repeat(value)))),
			exceeded(name, value),
		);
	},
	async sagaSteps(bench, value, name) {
		const input = bench.input(({ saga }) =>
			saga(async (s) => {
				for (let step = 0; step <= value; step++) await s.step(`step ${step}`, () => {});
			}),
		);
		bench.client.command(input).catch(() => {});
		await bench.until(
			async () =>
				(await bench.count(`flotilla_sagas where error like '%${value} steps%${name}%'`)) === 1,
		);
	},
	async sagaStepTimeoutMs(bench, value) {
		const signals: AbortSignal[] = [];
		const hanging = ({ signal }: { readonly signal: AbortSignal }) => {
			signals.push(signal);
			return never;
		};
		bench.client
			.command(bench.input(({ saga }) => saga((s) => s.step('one', hanging))))
			.catch(() => {});
		await bench.until(() => signals.length > 0);
		assertAbout(await bench.until(() => signals[0]?.aborted === true, 10), value);
	},
	async sagaReplayChecks(bench) {
		let name = 'old';
		const input = bench.input(({ saga }) => saga((s) => s.sleep(name, dayMs)));
		bench.client.command(input).catch(() => {});
		await bench.until(async () => (await bench.count('flotilla_saga_steps')) === 1);
		name = 'new';
		await bench.start();
	},
	async sagaConcurrency(bench, value) {
		const { seen, work } = overlapping(bench);
		const input = bench.input(({ saga }) => saga((s) => s.step('work', work)));
		await bench.timeOf(Promise.all(times(5, () => bench.client.command(input))), 5);
		assert.deepEqual([seen.most, seen.ended], [value, 5]);
	},
	async pendingSagas(bench, value, name) {
		const input = bench.input(({ saga }) => saga((s) => s.sleep('pause', dayMs)));
		let message = '';
		await bench.until(() => {
			bench.client.command(input).catch((error) => {
				message ||= error.message;
			});
			return message !== '';
		}, 1_000);
		assert.match(message, exceeded(name, value));
	},
	async sagaRetentionMs(bench, value) {
		await bench.client.command(bench.input(({ saga }) => saga((s) => s.step('one', () => {}))));
		assertAbout(
			await bench.until(async () => (await bench.count('flotilla_sagas')) === 0, 60_000),
			value,
		);
	},
	async projectionWaitMs(bench, value, name) {
		const broken = projection('broken', {
			version: 1,
			tables: { notes: { columns: 'text text primary key' } },
			from: { lab: Lab },
			on: { lab: { noted: () => assert.fail('it never catches up') } },
		});
		await bench.start({ projections: [broken] });
		const after = await bench.inCommand(({ tx }) =>
			tx((t) => {
				t.emit.noted({ key: 'a', text: '' });
				return t.token();
			}),
		);
		const reading = bench.inCommand(({ read }) =>
			read((t) => t.all(z.object({}))`select text from ${broken.tables.notes}`, { after }),
		);
		assertAbout(await bench.timeOf(reading, 5), value);
		await assert.rejects(reading, exceeded(name, value));
	},
	async projectionIntervalMs(bench, value) {
		let applied = 0;
		const on = { lab: { noted: () => applied++ } };
		const counting = projection('counting', { version: 1, tables: {}, from: { lab: Lab }, on });
		await emitOne(bench);
		await bench.start({ projections: [counting] });
		await bench.until(() => applied === 1, 0);
		await emitOne(bench);
		await bench.until(() => applied === 2, 0);
		await emitOne(bench);
		assertAbout(await bench.until(() => applied === 3, 10), value);
	},
	async eventsPerSnapshot(bench) {
		const counter = aggregate('counter', {
			state: z.object({ count: z.int() }),
			initial: { count: 0 },
			events: { added: z.object({}) },
			evolve: { added: ({ count }) => ({ count: count + 1 }) },
		});
		await bench.start({ aggregates: [counter] });
		const snapshotsAfterOneMore = async (): Promise<number> => {
			await bench.inCommand(({ tx }) => tx((t) => counter.change(t, 'a', () => [{ added: {} }])));
			return bench.count('flotilla_snapshots');
		};
		assert.deepEqual([await snapshotsAfterOneMore(), await snapshotsAfterOneMore()], [0, 1]);
	},
	async lockTtlMs(bench, value) {
		await bench.inCommand(async ({ lock }) => {
			await using _held = await lock('door');
			assert.equal(
				await bench.count(
					`flotilla_leases where lock_name = 'lock/door' and holder like '%${value}%'`,
				),
				1,
			);
		});
	},
	async lockWaitMs(bench, value) {
		await bench.inCommand(async ({ lock }) => {
			await using _held = await lock('door');
			const waiting = bench.inCommand((other) => other.lock('door'));
			assertAbout(await bench.timeOf(waiting, 10), value);
			await assert.rejects(waiting);
		});
	},
	async electionTtlMs(bench, value) {
		await bench.until(
			async () =>
				(await bench.count(
					`flotilla_leases where lock_name = 'election/leader' and holder like '%${value}%'`,
				)) === 1,
		);
	},
	async sessionTtlMs(bench, value) {
		const { refreshToken } = await bench.inCommand(({ tx, sessions }) =>
			tx((t) => sessions(issuer).begin(t, user)),
		);
		const renewAfter = (ms: number) => {
			bench.clock.advance(ms);
			return bench.inCommand(({ tx, sessions }) =>
				tx((t) => sessions(issuer).renew(t, refreshToken)),
			);
		};
		assert.notDeepEqual(await renewAfter(value - 1), {});
		assert.deepEqual(await renewAfter(1), {});
	},
	async accessTokenTtlMs(bench) {
		const { token } = await bench.inCommand(({ tx, sessions }) =>
			tx((t) => sessions(issuer).begin(t, user)),
		);
		const { iat, exp } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString());
		assert.equal(exp - iat, 60);
	},
	async sessionsPerUser(bench, value) {
		for (let count = 0; count <= value; count++)
			await bench.inCommand(({ tx, sessions }) => tx((t) => sessions(issuer).begin(t, user)));
		assert.equal(await bench.count('flotilla_sessions'), value);
	},
	async signingKeyRotationMs(bench, value) {
		const keysAfter = async (ms: number): Promise<number> => {
			bench.clock.advance(ms);
			return (
				await bench.inCommand(({ tx, sessions }) => tx((t) => sessions(issuer).prepareKeys(t)))
			).keys.length;
		};
		assert.deepEqual(
			[await keysAfter(0), await keysAfter(value - 1), await keysAfter(1)],
			[1, 1, 2],
		);
	},
};

for (const name of Object.keys(limitTable) as (keyof Limits)[]) {
	test(`the limit ${name} takes effect`, async () => {
		const value = values[name];
		await using bench = new Bench({ [name]: value });
		await bench.start();
		await checks[name](bench, value, name);
	});
}

test('the event retention of a service overrides that of its process', async () => {
	await using bench = new Bench({ eventRetentionMs: Infinity });
	await bench.start({ eventRetentionMs: 0 });
	await bench.inCommand(({ tx }) =>
		tx((t) => times(3, () => t.emit.noted({ key: 'a', text: '' }))),
	);
	assert.ok(
		(await bench.until(async () => (await bench.count('flotilla_log')) < 3, hourMs / 4)) < dayMs,
	);
});

test('a raised retention does not admit a generated key whose record may be gone', async () => {
	await using bench = new Bench({ idempotencyRetentionMs: 30 * dayMs });
	await bench.start();
	const made = madeNow(bench.clock);
	bench.clock.advance(8 * dayMs);
	await assert.rejects(
		invokeAsPlatform(
			bench.fleet,
			[Lab, 'command'],
			bench.input(() => {}),
			made,
		),
		{ code: 'FLOTILLA_IDEMPOTENCY_KEY_EXPIRED' },
	);
});

test('a process with a long lease renews it often enough for one with the shortest', async () => {
	await using bench = new Bench({ leaseMs: limitTable.leaseMs.max });
	await bench.start({}, { databases: sharedDatabases });
	const endless = bench.input(() => never);
	await bench.inCommand(({ tx }) => tx((t) => t.enqueue.lab.command(endless)));
	const isRenewed = async () =>
		(await bench.count("flotilla_leases where name like 'jobs/%' and renewal >= 3")) === 1;
	assert.ok((await bench.until(isRenewed, 50)) < limitTable.leaseMs.min);
});

test('a gateway drains for as long as its fleet', async () => {
	await using bench = new Bench({ drainMs: 200, callTimeoutMs: 9_000 });
	// In real time, as its sockets are. With the default drain, the request would get its 504.
	await bench.start({}, { host: nodeHost(), logLevel: 'error' });
	await using server = await gateway(bench.fleet, { port: 0 });
	let isRunning = false;
	const { id } = bench.input(() => {
		isRunning = true;
		return never;
	});
	const request = fetch(`${server.url}/v1/query?id=${id}`).catch(() => 'cut off');
	await bench.until(() => isRunning);
	await server.close();
	assert.equal(await request, 'cut off');
});

test('production code reads every limit, and only drainMs is in both tables', () => {
	const packages = join(import.meta.dirname, '../../../packages');
	const codeOf = (pattern: string): string =>
		globSync(pattern, { cwd: packages })
			.filter((file) => !/(\.test|\/limits)\.ts$|\/testing-/.test(file))
			.map((file) =>
				readFileSync(join(packages, file), 'utf8').replaceAll(/\/\*\*[\s\S]*?\*\/|\/\/.*/g, ''),
			)
			.join('\n');
	const unread = (table: object, code: string): string[] =>
		Object.keys(table).filter(
			(name) =>
				!new RegExp(
					`limits\\.${name}\\b|\\b${name}\\b[^{}]*\\}(: \\w*Limits| = (this\\.#)?(\\w+\\.)?limits)|limits, '${name}'`,
				).test(code),
		);
	assert.deepEqual(unread(limitTable, codeOf('{flotilla,engines/*}/src/**/*.ts')), []);
	assert.deepEqual(unread(gatewayLimitTable, codeOf('gateway/src/**/*.ts')), []);
	assert.deepEqual(
		Object.keys(gatewayLimitTable).filter((name) => name in limitTable),
		['drainMs'],
	);
});
