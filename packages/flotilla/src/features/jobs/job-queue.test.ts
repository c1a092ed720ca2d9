import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { defaultLimits } from '../../limits.ts';
import type { Job } from './job.ts';
import { type JobLimits, JobQueue } from './job-queue.ts';

const unlimited: JobLimits = { concurrency: 32, perSecond: undefined };

function job(entry: number, given: Partial<Job> = {}): Job {
	return {
		entry,
		id: `job-${entry}`,
		service: 'mailer',
		operation: 'mailer@1/send',
		orderingKey: undefined,
		input: '',
		context: '',
		idempotencyKey: `${entry}`,
		priority: 'background',
		dueMs: 0,
		attempts: 0,
		sentAtMs: 0,
		schemaVersion: 1,
		...given,
	};
}

/** Starts all jobs that may run now. */
function started(queue: JobQueue, nowMs = 0): Job[] {
	const jobs: Job[] = [];
	for (let next = queue.next(nowMs); typeof next !== 'number'; next = queue.next(nowMs)) {
		jobs.push(next);
	}
	return jobs;
}

const entries = (jobs: readonly Job[]): readonly number[] => jobs.map(({ entry }) => entry);

test('normal jobs run before background ones, and those that were sent first before later ones', () => {
	const queue = new JobQueue(() => unlimited, defaultLimits.jobConcurrency);
	queue.accept([job(3), job(1), job(4, { priority: 'normal' }), job(2, { priority: 'normal' })]);
	assert.deepEqual(entries(started(queue)), [2, 4, 1, 3]);
});

test('of the jobs with one key for one service, one runs at a time', () => {
	const queue = new JobQueue(() => unlimited, defaultLimits.jobConcurrency);
	const first = job(1, { orderingKey: 'a' });
	queue.accept([first, job(2, { orderingKey: 'a' }), job(3, { orderingKey: 'b' })]);
	queue.accept([job(4, { orderingKey: 'a', service: 'billing', operation: 'billing@1/charge' })]);
	assert.deepEqual(entries(started(queue)), [1, 3, 4]);
	queue.ended(first);
	assert.deepEqual(entries(started(queue)), [2]);
});

test('a command with a limit for each second starts so many in every second', () => {
	const rates = fc.constantFrom(0.5, 1, 3, 10, 100);
	const delaysMs = fc.array(fc.nat(400), { minLength: 20, maxLength: 60 });
	fc.assert(
		fc.property(rates, delaysMs, (perSecond, delays) => {
			const queue = new JobQueue(
				() => ({ concurrency: 64, perSecond }),
				defaultLimits.jobConcurrency,
			);
			const startedAtMs: number[] = [];
			let nowMs = 0;
			let entry = 0;
			for (const delayMs of delays) {
				queue.accept(Array.from({ length: 64 }, () => job(++entry)));
				for (let next = queue.next(nowMs); typeof next !== 'number'; next = queue.next(nowMs)) {
					startedAtMs.push(nowMs);
					queue.ended(next);
				}
				const waitMs = queue.next(nowMs);
				assert.ok(typeof waitMs === 'number' && waitMs < 1_000 / perSecond + 0.01);
				nowMs += Math.min(delayMs, waitMs);
			}
			const windowMs = Math.max(1_000, 1_000 / perSecond);
			for (const fromMs of startedAtMs) {
				const within = startedAtMs.filter(
					(atMs) => atMs >= fromMs && atMs < fromMs + windowMs - 0.01,
				);
				assert.ok(within.length <= Math.max(1, perSecond), `${within.length} in ${windowMs} ms`);
			}
		}),
	);
});

test('whatever comes and ends, the limits hold, and no job is lost or runs twice', () => {
	const paces: Readonly<Record<string, JobLimits>> = {
		slow: { concurrency: 2, perSecond: undefined },
		fast: unlimited,
	};
	const jobs = fc.array(
		fc.record({
			operation: fc.constantFrom('slow', 'fast'),
			orderingKey: fc.constantFrom(undefined, undefined, 'a', 'b'),
			priority: fc.constantFrom('normal' as const, 'background' as const),
		}),
		{ minLength: 1, maxLength: 200 },
	);
	fc.assert(
		fc.property(jobs, fc.infiniteStream(fc.nat(1_000)), (given, choices) => {
			const queue = new JobQueue(
				(operation) => paces[operation] as JobLimits,
				defaultLimits.jobConcurrency,
			);
			const left = new Map(given.map((one, entry) => [`job-${entry}`, job(entry, one)]));
			const running: Job[] = [];
			const end = (): void => {
				const choice = choices.next().value % running.length;
				const [ended] = running.splice(choice, 1) as [Job];
				assert.ok(left.delete(ended.id), `${ended.id} ran twice`);
				queue.ended(ended);
			};
			while (left.size > 0) {
				// The database has all jobs that have not ended, also those in memory.
				const { count, without } = queue.reading();
				const due = [...left.values()].filter(({ operation }) => !without.includes(operation));
				// Some jobs end while the others are read.
				for (let ends = choices.next().value % 3; ends > 0 && running.length > 0; ends--) end();
				queue.accept(due.slice(0, count));
				running.push(...started(queue));
				assert.ok(running.length > 0 || left.size === 0, 'it stalls');
				if (left.size === 0) return;
				assert.ok(running.length <= defaultLimits.jobConcurrency);
				assert.ok(running.filter(({ operation }) => operation === 'slow').length <= 2);
				const keys = running.flatMap(({ orderingKey }) => orderingKey ?? []);
				assert.equal(new Set(keys).size, keys.length);
				end();
			}
		}),
	);
});

test('a slow command with many jobs leaves room for the others', () => {
	const queue = new JobQueue(
		() => ({ concurrency: 4, perSecond: undefined }),
		defaultLimits.jobConcurrency,
	);
	queue.accept(Array.from({ length: 100 }, (_, entry) => job(entry, { operation: 'slow' })));
	assert.deepEqual(queue.reading().without, ['slow']);
	queue.accept([job(100, { operation: 'fast' })]);
	assert.deepEqual(entries(started(queue)), [0, 1, 2, 3, 100]);
	assert.ok(queue.isLow, 'the database has more of them');
});
