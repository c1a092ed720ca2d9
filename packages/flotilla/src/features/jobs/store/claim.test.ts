import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Job } from '../model/job.ts';
import type { Claim } from '../model/lanes.ts';
import { Store } from './testing-store.ts';

const ids = ({ jobs }: Claim): readonly number[] => jobs.map(({ id }) => Number(id));

test('claims and surveys read as many rows beside a backlog of another command, or of another group', async () => {
	const rowsBeside = async (backlog: number): Promise<readonly number[]> => {
		const store = new Store();
		await store.enqueue(backlog, { operation: 'mailer@1/newsletter' });
		await store.enqueue(backlog, { due: { afterMs: 1_000_000 } });
		await store.enqueue(10);
		const claim = await store.rowsRead(() => store.claim(64, { concurrency: 20 }));
		await store.enqueue(backlog, { group: 'large' });
		await store.enqueue(1, { group: 'small' });
		const fair = await store.rowsRead(() => store.claim(8, { concurrencyPerGroup: 2 }));
		return [claim, fair, await store.rowsRead(() => store.survey())];
	};
	const alone = await rowsBeside(5);
	assert.ok(
		alone.every((rows) => rows > 0 && rows < 50),
		`${alone}`,
	);
	assert.deepEqual(await rowsBeside(3_000), alone);
});

test('a concurrency counts the jobs that have started and not ended, in any instance', async () => {
	const store = new Store();
	await store.enqueue(9);
	const claim = (count: number) => store.claim(count, { concurrency: 3 });
	const first = await claim(2);
	store.nowMs += 60_000;
	assert.deepEqual([ids(first), ids(await claim(2))], [[1, 2], [3]]);
	assert.partialDeepStrictEqual(await claim(2), { jobs: [], isSaturated: true });
	await store.end(first.jobs[0] as Job, { state: 'awaiting', error: '' });
	assert.deepEqual(ids(await claim(2)), []);
	await store.end(first.jobs[1] as Job, { state: 'retrying', delayMs: 50, attempts: 1, error: '' });
	assert.deepEqual(ids(await claim(2)), [4]);
});

test('a rate holds however often instances claim, and recovers when the clock is set back', async () => {
	for (const perSecond of [0.5, 3, 10, 250]) {
		const store = new Store();
		await store.enqueue(1_200);
		store.nowMs = 1_000_000;
		let started = 0;
		for (; store.nowMs < 1_004_000; store.nowMs += 10)
			started += (await store.claim(64, { perSecond })).jobs.length;
		assert.equal(started, 4 * perSecond);
		store.nowMs = 2_000;
		assert.ok((await store.claim(64, { perSecond })).jobs.length > 0);
	}
});

test('a job with a job key is claimed only when its rate lets it start at once', async () => {
	const store = new Store();
	await store.enqueue(2);
	await store.enqueue(1, { jobKey: 'a' });
	await store.enqueue(1);
	assert.deepEqual(ids(await store.claim(64, { perSecond: 100 })), [1, 2]);
	store.nowMs += 20;
	assert.deepEqual(ids(await store.claim(64, { perSecond: 100 })), [3, 4]);
});

test('groups take turns, each within its own concurrency', async () => {
	const store = new Store();
	for (const [group, count] of [
		['a', 100],
		['b', 100],
		['', 1],
	] as const)
		await store.enqueue(count, { group });
	const turns: number[] = [];
	for (let turn = 0; turn < 5; turn++) turns.push(...ids(await store.claim(1, { fair: true })));
	assert.deepEqual(turns, [201, 1, 101, 2, 102]);
	assert.deepEqual(ids(await store.claim(9, { concurrencyPerGroup: 3 })), [3, 103]);
	assert.partialDeepStrictEqual(await store.claim(9, { concurrencyPerGroup: 3 }), {
		isSaturated: true,
	});
	await store.enqueue(5, { group: 'c' });
	assert.deepEqual(ids(await store.claim(1, { concurrencyPerGroup: 3 })), [202]);
});

test('a job that becomes due does not start beside a later one of its key', async () => {
	const store = new Store();
	await store.enqueue(1, { orderingKey: 'k', due: { afterMs: 100 } });
	await store.enqueue(1, { orderingKey: 'k' });
	const later = await store.claim();
	store.nowMs += 100;
	assert.deepEqual([ids(later), ids(await store.claim())], [[2], []]);
	await store.end(later.jobs[0] as Job, { state: 'ended' });
	assert.deepEqual(ids(await store.claim()), [1]);
});

test('the jobs of a release without lanes run, in the order of their keys', async () => {
	const store = new Store({
		'flotilla-0040-job-lanes': `
		insert into flotilla_jobs (id, service, operation, ordering_key, input, context, idempotency_key, priority,
			state, due_ms, attempts, error, sent_at_ms)
		select column1, 'mailer', 'mailer@1/send', column2, '', '{}', column1, 1, column3, column4, 0, '', 0
		from (values ('1', 'k', 'waiting', 0), ('2', 'k', 'behind', 0), ('3', null, 'waiting', 900), ('4', 'l', 'delayed', 2000))`,
	});
	const first = await store.claim();
	assert.deepEqual(ids(first), [1, 3]);
	await store.end(first.jobs[0] as Job, { state: 'ended' });
	store.nowMs = 2_000;
	assert.deepEqual(ids(await store.claim()), [2, 4]);
});
