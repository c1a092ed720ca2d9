// A transaction holds its locks for all its round trips, so their number must not grow with its jobs.
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import * as fc from 'fast-check';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { openPostgresProxy } from '../../packages/engines/postgres/src/testing-proxy.ts';
import { emptyDatabase, noPostgres as skip } from '../features/orm/empty-database.ts';

const Job = z.object({
	number: z.int(),
	jobKey: z.string().optional(),
	key: z.string().optional(),
	keeps: z.boolean().optional(),
});
type Job = z.output<typeof Job>;

const Reminders = contract('reminders', {
	version: 1,
	commands: {
		plan: { input: z.object({ jobs: z.array(Job) }) },
		remind: { input: Job },
		drain: { output: z.array(Job) },
	},
});
const options = { migrations: [], needs: { reminders: Reminders } };
const reminders = service(Reminders, options, ({ tx }) => ({
	commands: {
		plan: ({ jobs }) =>
			tx((t) => {
				for (const job of jobs) {
					const { jobKey, key, keeps } = job;
					t.enqueue.reminders.remind(job, {
						delayMs: 1e9,
						...(key && { key }),
						...(jobKey && { jobKey, ifExists: keeps ? 'keep' : 'replace' }),
					});
				}
			}),
		remind: () => tx(() => {}),
		drain: () =>
			tx(async (t) => {
				const Row = z.object({ input: z.string() });
				const rows = await t.all(Row)`select input from flotilla_jobs order by entry`;
				await t.run`delete from flotilla_jobs`;
				return rows.map(({ input }) => JSON.parse(input));
			}),
	},
}));

test('many jobs with a job key in one transaction', { skip }, async (t) => {
	await using database = await emptyDatabase();
	using proxy = await openPostgresProxy(database.url);
	await using directory = await mkdtempDisposable(join(tmpdir(), 'counts-'));
	await using fleet = await run(app('counted', [reminders]), {
		dataDir: directory.path,
		databases: postgres({ url: proxy.url, layout: 'schema' }),
		logLevel: 'error',
	});
	const client = fleet.client(Reminders);
	let rounds = 0;

	/** The fewest of several rounds, because background work adds some. */
	async function roundTrips(count: number, jobOf: (name: string) => Omit<Job, 'number'>) {
		const counts: number[] = [];
		while (counts.length < 5) {
			rounds++;
			const jobs = Array.from({ length: count }, (_, number) => ({
				number,
				...jobOf(`${number}`),
			}));
			const before = proxy.traffic().roundTrips;
			await client.plan({ jobs });
			counts.push(proxy.traffic().roundTrips - before);
		}
		return Math.min(...counts.slice(1));
	}

	for (const [name, jobOf] of Object.entries({
		'are new': (name: string) => ({ jobKey: `${rounds} ${name}` }),
		'replace others': (jobKey: string) => ({ jobKey }),
		'keep others': (jobKey: string) => ({ jobKey, keeps: true }),
		'have their own ordering keys': (key: string) => ({ jobKey: `ordered ${key}`, key }),
	})) {
		await t.test(`take no round trip each if they ${name}`, async (t) => {
			const [few, tenfold] = [await roundTrips(5, jobOf), await roundTrips(50, jobOf)];
			t.diagnostic(`${few} → ${tenfold}`);
			assert.ok(tenfold <= 2 * few, `the round trips grow from ${few} to ${tenfold}`);
		});
	}

	await t.test('take no statement each if they are new', async () => {
		const jobs = Array.from({ length: 1_000 }, (_, number) => ({
			number,
			jobKey: `many ${number}`,
		}));
		const before = proxy.traffic().statements;
		await client.plan({ jobs });
		const count = proxy.traffic().statements - before;
		assert.ok(count < 100, `${count} statements`);
	});

	await t.test(
		'leave the same jobs, in the same order for each key, as one at a time',
		async () => {
			const job = fc.record(
				{
					jobKey: fc.constantFrom('a', 'b', 'c', 'd'),
					key: fc.constantFrom('x', 'y'),
					keeps: fc.boolean(),
				},
				{ requiredKeys: [] },
			);
			const batches = fc.array(fc.array(job, { maxLength: 8 }), { minLength: 2, maxLength: 2 });
			const byKey = (jobs: readonly Job[]) =>
				Object.groupBy(jobs, ({ key, number }) => key ?? number);
			const property = fc.asyncProperty(batches, async (given) => {
				await client.drain();
				let expected: Job[] = [];
				let number = 0;
				for (const batch of given) {
					const jobs = batch.map((one): Job => ({ ...one, number: number++ }));
					await client.plan({ jobs });
					for (const one of jobs) {
						const old = expected.find(({ jobKey }) => jobKey && jobKey === one.jobKey);
						if (!(old && one.keeps)) expected = [...expected.filter((other) => other !== old), one];
					}
				}
				assert.deepEqual(byKey(await client.drain()), byKey(expected));
			});
			await fc.assert(property, { numRuns: 60, seed: 1 });
		},
	);
});
