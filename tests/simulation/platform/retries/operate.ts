import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import {
	type AdminConnection,
	adminClient,
	allPages,
	applyInBulk,
	selectInBulk,
	WorkAdmin,
} from 'flotilla/admin';
import { type Attempt, attempted } from './app.ts';

/** A running `retriesApp` whose work has four attempts. */
export interface Operated {
	readonly app: AdminConnection;
	/** Creates one piece of work of each kind. The body of the message is `hello`. */
	submit(): Promise<void>;
	/** Polls until a condition holds. A simulation also fails if that takes longer than `withinMs`. */
	until(condition: () => Promise<boolean>, withinMs: number): Promise<void>;
}

/** Takes failed work of every kind through `list`, `show`, `retry`, a retry in bulk and `discard`. */
export async function operate({ app, submit, until }: Operated): Promise<void> {
	const work = adminClient(WorkAdmin, app);
	using handlers = watchHandlers();
	const listed = async (state?: 'failed') => {
		const { items } = await allPages((page) => work.list({ state }, page), { limit: 2 });
		return items.filter(({ id }) => !id.startsWith('every/'));
	};
	const allFailed = async () => {
		await until(async () => (await listed('failed')).length === 5, 60_000);
		return listed();
	};
	// Sooner than any poll would find the work.
	const allDone = () => until(async () => (await listed()).length === 0, 900);

	await submit();
	const failed = await allFailed();
	assert.deepEqual(
		failed.map(({ kind, service, name, attempts }) => `${kind} ${service} ${name} ${attempts}`),
		[
			'projection worker broken 4',
			'saga worker worker@1/saga 4',
			'event source source@1/submitted 4',
			'connector partner keys 1',
			'job source worker@1/job 4',
		],
	);
	for (const { service, kind, id, error } of failed) {
		assert.match(error, /fails on purpose|FLOTILLA_HANDLER_FAILED/);
		assert.partialDeepStrictEqual((await work.list({ id })).items, [{ kind, id }]);
		assert.equal((await work.list({ kind, state: 'failed' })).items.length, 1);
		assert.deepEqual((await work.list({ id, state: 'retrying' })).items, []);
		assert.deepEqual((await work.retry({ kind, id: `${id}0` }, { service })).items, []);
		const retrying = work.retry({ kind, id }, { service });
		await (kind === 'connector' ? assert.rejects(retrying, /has failed again/) : retrying);
	}
	await allFailed();
	for (const kind of ['job', 'projection', 'step', 'subscriber']) {
		assert.ok(
			handlers.failed.filter((one) => one === kind).length >= 7,
			`${kind} has new attempts`,
		);
	}

	handlers.isFixed = true;
	for (const { service, kind, id } of failed) await work.retry({ kind, id }, { service });
	await allDone();
	assert.deepEqual(handlers.completed.splice(0).sort(), [
		'connector',
		'job',
		'projection',
		'step',
		'subscriber',
	]);

	handlers.isFixed = false;
	await submit();
	const again = await allFailed();
	handlers.isFixed = true;
	const payloads = {
		event: { key: 'a/b' },
		connector: { headers: {}, body: 'hello' },
		job: undefined,
	};
	for (const { service, kind, id } of again) {
		const [shown] = (await work.show({ kind, id })).items;
		const discard = () => work.discard({ kind, id }, { service });
		if (kind === 'saga' || kind === 'projection') {
			await assert.rejects(discard, /STILL_FAILED.*flotilla (sagas compensate|events rebuild)/);
		} else {
			assert.deepEqual(shown?.payload, payloads[kind]);
			assert.deepEqual((await discard()).items, [shown]);
			assert.deepEqual((await discard()).items, []);
		}
	}
	for (const { service, kind } of again) {
		const isLeft = kind === 'saga' || kind === 'projection';
		const selection = await selectInBulk(work, {
			action: 'retry',
			filter: { kind, state: 'failed' },
		});
		assert.deepEqual([...selection.items.keys()], isLeft ? [service] : []);
		const progress = await applyInBulk(selection, { perSecond: 1, sleep: async () => {} });
		const total = isLeft ? 1 : 0;
		assert.deepEqual(progress, { total, changed: total, skipped: 0, stillFailed: 0 });
	}
	await allDone();
	assert.deepEqual(handlers.completed.sort(), ['projection', 'step']);
}

/** Decides whether the handlers succeed, and records the kinds of their attempts. */
function watchHandlers() {
	const seen = new Set<string>();
	/** A transaction may run again after a rollback. A second commit would follow the first, and so have another count. */
	const isRerun = ({ kind, committed }: Attempt): boolean => {
		const run = `${kind} ${committed}`;
		const wasSeen = committed !== undefined && seen.has(run);
		seen.add(run);
		return wasSeen;
	};
	const listener = (message: unknown): void => {
		const attempt = message as Attempt;
		attempt.isFixed = handlers.isFixed;
		if (attempt.kind === 'schedule') return;
		if (!attempt.isFixed) handlers.failed.push(attempt.kind);
		else if (!isRerun(attempt)) handlers.completed.push(attempt.kind);
	};
	const handlers = {
		isFixed: false,
		failed: [] as string[],
		completed: [] as string[],
		[Symbol.dispose]: () => void unsubscribe(attempted, listener),
	};
	subscribe(attempted, listener);
	return handlers;
}
