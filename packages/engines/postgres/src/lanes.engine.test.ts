import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { app, contract, service } from 'flotilla';
import { adminClient, JobsAdmin } from 'flotilla/admin';
import { type Fleet, run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

const Task = z.object({ name: z.string(), lane: z.string() });
const Work = contract('work', {
	version: 1,
	commands: {
		plain: { input: Task, idempotent: true },
		limited: { input: Task, idempotent: true, concurrency: 30 },
		fair: { input: Task, idempotent: true, concurrencyPerGroup: 1, perSecond: 1_000 },
		enqueue: {
			input: Task.extend({
				command: z.enum(['plain', 'limited', 'fair']),
				options: z.record(z.string(), z.unknown()),
			}),
		},
		cancel: { input: z.object({ jobKey: z.string() }), output: z.object({ found: z.string() }) },
	},
});

/** Three instances of a service that enqueues jobs to itself. */
async function startThree(opened: AsyncDisposableStack) {
	const prefix = `lanes_${randomUUID().slice(0, 8)}_`;
	const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'lanes-')));
	const admin = connect(server ?? '', { max: 1, onnotice: () => {} });
	opened.defer(async () => {
		await admin.unsafe(`drop database if exists ${prefix}work with (force)`);
		await admin.end();
	});
	const seen = {
		names: [] as string[],
		now: new Map<string, number>(),
		most: new Map<string, number>(),
	};
	const work = service(Work, { needs: { work: Work }, migrations: [] }, ({ tx, read }) => {
		const handle = async ({ name, lane }: z.infer<typeof Task>): Promise<void> => {
			seen.names.push(name);
			const now = (seen.now.get(lane) ?? 0) + 1;
			seen.now.set(lane, now);
			seen.most.set(lane, Math.max(now, seen.most.get(lane) ?? 0));
			await read((t) => t.one(z.object({}))`select pg_sleep(0.002)::text as slept`);
			seen.now.set(lane, (seen.now.get(lane) ?? 0) - 1);
		};
		return {
			commands: {
				plain: handle,
				limited: handle,
				fair: handle,
				enqueue: ({ command, options, ...task }) =>
					tx((t) => t.enqueue.work[command](task, options)),
				cancel: ({ jobKey }) => tx(async (t) => ({ found: await t.cancelJob.work.plain(jobKey) })),
			},
		};
	});
	const fleets: Fleet[] = [];
	for (const name of ['a', 'b', 'c']) {
		const databases = postgres({ url: server ?? '', prefix });
		const lanes = { 'work.limited': { concurrency: 2 } };
		const options = { dataDir: join(path, name), databases, lanes, logLevel: 'error' } as const;
		fleets.push(opened.use(await run(app('lanes', [work]), options)));
	}
	const fleetOf = (number: number) => fleets[number % fleets.length] as Fleet;
	const drained = async (): Promise<void> => {
		while ((await adminClient(JobsAdmin, fleetOf(0)).list({}, { limit: 1 })).items.length > 0)
			await setImmediate();
	};
	return { seen, drained, client: (number: number) => fleetOf(number).client(Work) };
}

const times = <T>(count: number, work: (index: number) => Promise<T>): Promise<T[]> =>
	Promise.all(Array.from({ length: count }, (_, index) => work(index)));

test('three instances on one database', { skip }, async (t) => {
	await using opened = new AsyncDisposableStack();
	const { seen, drained, client } = await startThree(opened);
	const ran = (start: string) => seen.names.filter((name) => name.startsWith(start));

	await t.test(
		'keep the concurrency that the operator has set, that of a group, and the order of a key',
		async () => {
			await times(6, async (sender) => {
				for (let n = 0; n < 10; n++) {
					const [key, group] = [`key ${sender}`, `group ${sender % 2}`];
					await client(n).enqueue({
						command: 'plain',
						name: `${key} ${n}`,
						lane: key,
						options: { key },
					});
					await client(n).enqueue({
						command: 'limited',
						name: 'limited',
						lane: 'limited',
						options: {},
					});
					await client(n).enqueue({
						command: 'fair',
						name: 'fair',
						lane: group,
						options: { group },
					});
				}
			});
			await drained();
			assert.deepEqual([ran('limited').length, ran('fair').length], [60, 60]);
			for (const [lane, most] of seen.most)
				assert.ok(most <= (lane === 'limited' ? 2 : 1), `${most} in ${lane}`);
			for (let sender = 0; sender < 6; sender++) {
				assert.deepEqual(
					ran(`key ${sender}`),
					Array.from({ length: 10 }, (_, n) => `key ${sender} ${n}`),
				);
			}
		},
	);

	await t.test('leave one job when all replace it or keep it at once', async () => {
		for (const ifExists of ['replace', 'keep']) {
			const options = { jobKey: ifExists, ifExists, delayMs: 3_600_000 };
			await times(12, (n) =>
				client(n).enqueue({ command: 'plain', name: 'never', lane: '', options }),
			);
			const results = await times(6, (n) => client(n).cancel({ jobKey: ifExists }));
			assert.deepEqual(results.map(({ found }) => found).sort(), [
				'cancelled',
				...Array(5).fill('none'),
			]);
		}
		await drained();
	});

	await t.test('start a job exactly if its cancellation came too late', async () => {
		const results = await times(60, async (n) => {
			const jobKey = `raced ${n}.`;
			await client(n).enqueue({
				command: 'plain',
				name: jobKey,
				lane: jobKey,
				options: { jobKey, delayMs: n },
			});
			return (await client(n + 1).cancel({ jobKey })).found;
		});
		await drained();
		for (const [n, found] of results.entries())
			assert.equal(ran(`raced ${n}.`).length, found === 'cancelled' ? 0 : 1);
	});

	await t.test('never overlap the jobs that replace each other, and run the last one', async () => {
		const options = { jobKey: 'hot' };
		const replace = (n: number, name: string) =>
			client(n).enqueue({ command: 'plain', name, lane: 'hot', options });
		await times(3, async (sender) => {
			for (let n = 0; n < 15; n++) await replace(sender, 'hot');
		});
		await replace(0, 'hot last');
		await drained();
		assert.deepEqual([seen.most.get('hot'), ran('hot').at(-1)], [1, 'hot last']);
	});
});
