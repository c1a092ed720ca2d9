import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SqlResult, SqlSession } from '../../host/database.ts';
import { sql } from '../statements/sql.ts';
import { ExternalAwaitDetector } from './external-await.ts';
import type { RunOutcome } from './session-run.ts';

const nothing: SqlResult = { rows: [], changes: 0 };

test('a function that waits for its statements only is left alone, however long they take', async () => {
	const world = openWorld();
	const outcome = world.run(async (t) => {
		await t.query(sql`select 1`);
		await t.query(sql`select 2`);
		return 'done';
	});
	await world.turns(3);
	world.resultKind();
	await world.turns(3);
	world.resultKind();
	await world.turns(1);
	assert.deepEqual(await outcome, { type: 'returned', value: 'done' });
});

test('a function may use as many microtasks as it likes', async () => {
	const world = openWorld();
	const outcome = world.run(async (t) => {
		for (let index = 0; index < 10_000; index += 1) await undefined;
		const result = t.query(sql`select 1`);
		world.resultKind();
		await result;
		for (let index = 0; index < 10_000; index += 1) await undefined;
		return 'done';
	});
	await world.turns(1);
	assert.deepEqual(await outcome, { type: 'returned', value: 'done' });
});

test('a function that waits for something else is given up in the next turn', async () => {
	const world = openWorld();
	const outcome = world.run(() => new Promise(() => {}));
	await world.turns(1);
	assert.equal(codeOf(await outcome), 'FLOTILLA_TX_EXTERNAL_AWAIT');
});

test('a wait that begins after a statement is found when the statement completes', async () => {
	const world = openWorld();
	const outcome = world.run(async (t) => {
		await t.query(sql`update orders set paid = ${true}`);
		await new Promise(() => {});
	});
	await world.turns(2);
	world.resultKind();
	await world.turns(1);
	const end = await outcome;
	assert.equal(codeOf(end), 'FLOTILLA_TX_EXTERNAL_AWAIT');
	assert.match(String((end as { error: unknown }).error), /after `update orders set paid = \?`/);
});

test('a function that was given up can do nothing any more', async () => {
	const world = openWorld();
	let wake = (): void => {};
	let late: Promise<unknown> | undefined;
	const outcome = world.run(async (t) => {
		await new Promise<void>((resolve) => {
			wake = resolve;
		});
		late = t.query(sql`delete from orders`);
		await late;
	});
	await world.turns(1);
	wake();
	await world.turns(1);
	assert.equal(codeOf(await outcome), 'FLOTILLA_TX_EXTERNAL_AWAIT');
	await assert.rejects(late as Promise<unknown>, { code: 'FLOTILLA_TX_CLOSED' });
	assert.equal(world.sent, 0);
});

test('the end waits for a statement that nobody awaited, and fails with it', async () => {
	const world = openWorld();
	let ended = false;
	const outcome = world.run(async (t) => {
		void t.query(sql`delete from orders`);
		return 'done';
	});
	void outcome.then(() => {
		ended = true;
	});
	await world.turns(2);
	assert.equal(ended, false);
	world.fail(new Error('locked'));
	const end = await outcome;
	assert.equal(end.type === 'threw' && String(end.error), 'Error: locked');
});

test('the error of a function takes precedence over a failed statement, which is reported too', async () => {
	const world = openWorld();
	const rejection = new Error('duplicate');
	const result = new Error('already there');
	const outcome = world.run(async (t) => {
		try {
			await t.query(sql`insert into orders values (1)`);
		} catch {
			throw result;
		}
	});
	world.fail(rejection);
	assert.deepEqual(await outcome, { type: 'threw', error: result, rejection });
});

test('a function that throws before it returns a promise has failed like any other', async () => {
	const world = openWorld();
	const outcome = await world.run(() => {
		throw new Error('at once');
	});
	assert.equal(outcome.type, 'threw');
});

function codeOf(outcome: RunOutcome<unknown>): unknown {
	return outcome.type === 'returned' ? 'returned' : (outcome.error as { code?: unknown }).code;
}

/** A detector with a manual clock, and statements that the test completes. */
function openWorld() {
	let deferred: (() => void)[] = [];
	const detector = new ExternalAwaitDetector('orders', (callback) => deferred.push(callback));
	const pending: PromiseWithResolvers<SqlResult>[] = [];
	const world = {
		sent: 0,
		run: <T>(work: (t: SqlSession) => Promise<T>): Promise<RunOutcome<T>> =>
			detector.run(() => {
				const result = Promise.withResolvers<SqlResult>();
				pending.push(result);
				world.sent += 1;
				return result.promise;
			}, work),
		resultKind: (): void => pending.shift()?.resolve(nothing),
		fail: (error: Error): void => pending.shift()?.reject(error),
		/** Runs turns of the event loop: first all microtasks, then the deferred callbacks. */
		async turns(count: number): Promise<void> {
			for (let turn = 0; turn < count; turn += 1) {
				await new Promise(setImmediate);
				const callbacks = deferred;
				deferred = [];
				for (const callback of callbacks) callback();
			}
		},
	};
	return world;
}
