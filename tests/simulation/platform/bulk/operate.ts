import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Client } from 'flotilla';
import {
	type AdminConnection,
	adminClient,
	allPages,
	applyInBulk,
	type BulkSelection,
	type JobFilter,
	JobsAdmin,
	type SagaAction,
	type SagaFilter,
	SagasAdmin,
	selectInBulk,
} from 'flotilla/admin';
import { type Desk, ran } from './app.ts';

/** The running app of `app.ts`. */
export interface Office {
	readonly app: AdminConnection;
	readonly desk: Client<typeof Desk>;
	/** Polls until a condition holds. */
	until(condition: () => Promise<boolean>): Promise<void>;
}

const unpaced = { perSecond: 1_000, sleep: async () => {} };

const changedBy = async (selection: Promise<BulkSelection>): Promise<number> =>
	(await applyInBulk(await selection, unpaced)).changed;

export async function operateOnJobs({ app, desk, until }: Office): Promise<void> {
	using runs = watchRuns();
	const jobs = adminClient(JobsAdmin, app);
	const list = async (filter: JobFilter) =>
		(await allPages((page) => jobs.list(filter, page), { limit: 50 })).items;
	const keys = async (filter: JobFilter) => (await list(filter)).map(({ key }) => key).sort();
	const failed = (count: number) =>
		until(async () => (await list({ state: 'failed' })).length === count);
	const names = Array.from({ length: 120 }, (_, index) => `n${index}`);
	await desk.post({ to: names });
	await failed(120);
	await desk.post({ to: ['a', 'b'], delayMs: 86_400_000 });

	const { id, sentAtMs = 0 } = (await list({ key: 'a' }))[0] ?? {};
	assert.deepEqual(await keys({ id }), ['a']);
	assert.deepEqual(await keys({ command: 'remind' }), ['a', 'b']);
	assert.deepEqual(await keys({ command: 'mail@1/remind', key: 'b' }), ['b']);
	assert.deepEqual(await keys({ command: 'mind' }), []);
	assert.deepEqual(await keys({ error: '"n7"' }), ['n7']);
	assert.deepEqual(await keys({ error: '"N7"' }), []);
	assert.deepEqual(await keys({ error: '"N7"', ignoreCase: true }), ['n7']);
	assert.deepEqual(await keys({ error: '"n_"' }), []);
	assert.deepEqual(await keys({ key: 'a', sinceMs: sentAtMs, untilMs: sentAtMs + 1 }), ['a']);
	assert.deepEqual(await keys({ key: 'a', untilMs: sentAtMs }), []);
	assert.deepEqual(await keys({ key: 'a', sinceMs: sentAtMs + 1 }), []);
	for (const filter of [{ kye: 'a' }, { key: '' }, { key: '\0' }, { state: 'faild' }]) {
		await assert.rejects(selectInBulk(jobs, { action: 'discard', filter: filter as JobFilter }), {
			code: 'FLOTILLA_INPUT_INVALID',
		});
	}

	// Each job fails again at once, one is gone before its turn, and another one is new. Delayed ones are not meant.
	const selection = await selectInBulk(jobs, { action: 'retry', filter: {} });
	assert.equal(
		await changedBy(selectInBulk(jobs, { action: 'discard', filter: { key: 'n0' } })),
		1,
	);
	await desk.post({ to: ['late'] });
	await failed(120);
	runs.all.length = 0;
	const progress = await applyInBulk(selection, unpaced);
	assert.deepEqual(progress, { total: 120, changed: 119, skipped: 1, stillFailed: 0 });
	await failed(120);
	assert.deepEqual(
		runs.all.splice(0).sort(),
		names
			.slice(1)
			.map((to) => `send ${to}`)
			.sort(),
	);

	const delayed = { state: 'delayed', key: 'a' } as const;
	assert.equal(await changedBy(selectInBulk(jobs, { action: 'retry', filter: delayed })), 1);
	await until(async () => (await list({ key: 'a' })).length === 0);
	assert.deepEqual(runs.all, ['remind a']);

	assert.equal(await changedBy(selectInBulk(jobs, { action: 'discard', filter: {} })), 121);
	assert.partialDeepStrictEqual(await list({}), [{ id: 'every/closeYear' }]);
}

export async function operateOnSagas({ app, desk, until }: Office): Promise<void> {
	using runs = watchRuns();
	const sagas = adminClient(SagasAdmin, app);
	const list = async (filter: SagaFilter) =>
		(await allPages((page) => sagas.list(filter, page), { limit: 2 })).items;
	const states = async (filter: SagaFilter) =>
		(await list(filter))
			.map(({ state }) => state)
			.sort()
			.join(' ');
	const reach = (wanted: string) => until(async () => (await states({})) === wanted);
	const select = (action: SagaAction, filter: SagaFilter) =>
		selectInBulk(sagas, { action, filter });
	for (const end of ['completes', 'rejects', 'fails', 'fails', 'waits', 'waits'] as const) {
		desk.book({ end }).catch(() => {});
	}
	await reach('completed failed failed rejected waiting waiting');

	const { id = '', reason, beganAtMs = 0 } = (await list({ state: 'rejected' }))[0] ?? {};
	assert.equal(reason, 'completed');
	for (const filter of [{ id }, { idPrefix: id.slice(0, -1) }, { error: 'completed' }]) {
		assert.equal(await states(filter), 'rejected');
	}
	assert.equal(await states({ idPrefix: id.slice(1) }), '');
	assert.equal(await states({ id, sinceMs: beganAtMs, untilMs: beganAtMs + 1 }), 'rejected');
	assert.equal(await states({ id, untilMs: beganAtMs }), '');
	assert.equal(await states({ id, sinceMs: beganAtMs + 1 }), '');
	assert.equal(await states({ error: '100% on' }), 'failed failed');
	assert.equal(await states({ error: '100% ON', ignoreCase: true }), 'failed failed');
	assert.equal(await states({ command: 'book', open: true, failing: false }), 'waiting waiting');
	assert.equal(await states({ command: 'post' }), '');

	runs.all.length = 0;
	assert.equal(await changedBy(select('retry', {})), 2);
	await reach('completed failed failed rejected waiting waiting');
	assert.deepEqual(runs.all.splice(0), ['print fails', 'print fails']);

	const [waiting] = await list({ state: 'waiting' });
	const namesake = { id: waiting?.id ?? '', createdAtMs: 1 };
	assert.equal((await (await select('terminate', {})).apply('desk', [namesake])).changed, 0);

	// The filter counts at the turn of each saga: the first one no longer waits then.
	const stale = await select('terminate', { state: 'waiting' });
	assert.equal(await changedBy(select('compensate', { id: waiting?.id })), 1);
	assert.partialDeepStrictEqual(await applyInBulk(stale, unpaced), { changed: 1, skipped: 1 });
	assert.equal(await changedBy(select('terminate', { failing: true })), 2);
	await reach('compensated completed rejected terminated terminated terminated');
	assert.deepEqual(runs.all, ['release waits']);
	assert.equal(await states({ failing: true }), '');
	for (const action of ['retry', 'compensate', 'terminate'] as const) {
		assert.equal((await select(action, {})).total, 0);
		for (const ended of await list({})) {
			assert.deepEqual((await sagas[action]({ id: ended.id })).items, []);
		}
	}
}

function watchRuns() {
	const all: string[] = [];
	const listener = (text: unknown): void => void all.push(String(text));
	subscribe(ran, listener);
	return { all, [Symbol.dispose]: () => void unsubscribe(ran, listener) };
}
