// Starts, signals, cancels and awaits sagas, on any engine. Each behaviour has its own ids and texts, so they can share an app.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { App, SagaStatus, SagaStep } from 'flotilla';
import { adminClient, SagasAdmin } from 'flotilla/admin';
import type { Fleet } from 'flotilla/run';
import { z } from 'zod';
import {
	type Code,
	Flows,
	FlowsApp,
	type FlowsTransaction,
	firstAttemptMs,
	Ledger,
} from './testing-sagas.ts';

const soon = { initialDelayMs: 1 };
const aborted = new Map<string, string>();
const keys = new Map<string, string[]>();

/** Counts the attempts of a step, and keeps their keys. */
function attemptOf(id: string, idempotencyKey: string): number {
	const all = [...(keys.get(id) ?? []), idempotencyKey];
	keys.set(id, all);
	return all.length;
}

const book: Code = (s, { call, commandId: id }) =>
	s.step('book', () => call.ledger.add({ text: `${id} booked` }), {
		compensateWith: ({ ledger }) => ledger.add({ text: `${id} released` }),
	});

const codes: Readonly<Record<string, Code>> = {
	echo: async (_, { n }) => n,
	book,
	listen: async (s) => [await s.wait('word', z.string()), await s.wait('word', z.string())],
	decline: async (_, { errors }) => Promise.reject(errors.declined({ code: 'decline' })),
	async bookAndWait(s, parts) {
		await book(s, parts);
		await s.wait('word', z.string());
	},
	async bookAndHang(s, parts) {
		await book(s, parts);
		await s.step('hang', async ({ signal }) => {
			aborted.set(parts.commandId, 'not yet');
			await once(signal, 'abort');
			aborted.set(parts.commandId, signal.reason.message);
			return new Promise(() => {});
		});
	},
	async bookAndBreak(s, parts) {
		const { call, commandId: id } = parts;
		await book(s, parts);
		const charge = async ({ idempotencyKey }: SagaStep): Promise<never> => {
			if (attemptOf(id, idempotencyKey) === 1) await call.ledger.add({ text: `${id} charged` });
			throw new Error('The bank responds with 500.');
		};
		await s.step('charge', charge, { compensate: () => {}, retry: { maxAttempts: 1 } });
	},
	checkAndBook: (s, { call, commandId: id, errors }) =>
		s.step(
			'book',
			async ({ idempotencyKey }) => {
				if (attemptOf(id, idempotencyKey) > 1) throw errors.declined({ code: 'taken' });
				await call.ledger.add({ text: `${id} booked` });
				throw new Error('It fails after its call.');
			},
			{ retry: { ...soon, maxAttempts: 2 } },
		),
	async twoFail(s, { commandId: id }) {
		const failing = ({ idempotencyKey }: SagaStep) =>
			Promise.reject(new Error(`${attemptOf(id, idempotencyKey)}`));
		await Promise.all([
			s.step('once', failing, { retry: { maxAttempts: 1 } }),
			s.step('often', failing, { retry: soon }),
		]);
	},
	timeOut: (s, { commandId }) =>
		s.step(
			'slow',
			({ idempotencyKey }) =>
				attemptOf(commandId, idempotencyKey) < 3 ? new Promise(() => {}) : 'done',
			{ timeoutMs: 5, retry: soon },
		),
	sendTime: (s, { call, commandId, n }) =>
		s.step(
			'send',
			async ({ idempotencyKey }) => {
				const atMs = firstAttemptMs + attemptOf(commandId, idempotencyKey) - 1;
				await call.ledger[n === 0 ? 'add' : 'forward']({ text: `${commandId} sent`, atMs });
				if (atMs === firstAttemptMs) throw new Error('It fails after its call.');
			},
			{ retry: soon },
		),
	async loop(s, { call, commandId, n }) {
		await s.step('add', () => call.ledger.add({ text: `${commandId} round ${n}` }));
		const word = await s.wait('word', z.string());
		return n < 3 ? s.continueAsNew({ code: 'loop', n: n + 1 }) : word;
	},
	countDown: async (s, { n }) =>
		n === 0 ? 'zero' : s.continueAsNew({ code: 'countDown', n: n - 1 }),
	async children(s) {
		const echoes = [1, 2, 3].map((n) => s.child.other(`echo ${n}`, { code: 'echo', n }));
		const declined = s.child.run('declined', { code: 'decline' }).catch(({ code }) => code);
		return Promise.all([...echoes, declined]);
	},
	async giveUp(s, { commandId: id, errors }) {
		await s.child.other('done', { code: 'book' }, { id: `${id}-done` });
		const waiting = s.child.other('waiting', { code: 'bookAndWait' }, { id: `${id}-waiting` });
		await Promise.race([waiting, s.wait('word', z.string())]);
		throw errors.declined({ code: 'giveUp' });
	},
	orphan: (s, { commandId: id }) => s.child.run('only', { code: 'listen' }, { id: `${id}-child` }),
	async large(s) {
		const pages = Array.from({ length: 25 }, (_, n) =>
			s.step(`page ${n}`, async () => 'x'.repeat(200_000)),
		);
		return (await Promise.all(pages)).length;
	},
};

/** The instances of an app, with what a test does to its sagas. Each call goes to the next instance. */
class Subject {
	readonly #flows: FlowsApp;
	readonly #fleets: readonly Fleet[];
	#calls = 0;

	constructor(flows: FlowsApp, fleets: readonly Fleet[]) {
		this.#flows = flows;
		this.#fleets = fleets;
	}

	get #fleet(): Fleet {
		return this.#fleets[this.#calls++ % this.#fleets.length] as Fleet;
	}

	get client() {
		return this.#fleet.client(Flows);
	}

	tx<T>(work: (t: FlowsTransaction) => Promise<T>): Promise<T> {
		return this.#flows.transact(this.client, work);
	}

	start(id: string, code: string, n = 0) {
		return this.tx((t) => t.startSaga.run({ code, n }, { id }));
	}

	result(id: string): Promise<unknown> {
		return this.#flows.observe(this.client, ({ sagaResult }) => sagaResult.run(id));
	}

	status(id: string): Promise<SagaStatus | undefined> {
		return this.#flows.observe(this.client, ({ sagaStatus }) => sagaStatus(id)) as never;
	}

	async texts(id: string): Promise<readonly string[]> {
		return (await this.#fleet.client(Ledger).texts()).filter((text) => text.startsWith(id));
	}

	get admin() {
		return adminClient(SagasAdmin, this.#fleet);
	}

	async untilFailed(id: string): Promise<void> {
		while ((await this.status(id))?.state !== 'failed') await setImmediate();
	}

	async untilWaiting(id: string): Promise<void> {
		while ((await this.status(id))?.steps.at(-1)?.state !== 'waits') await setImmediate();
	}
}

const behaviours: Readonly<Record<string, (subject: Subject) => Promise<void>>> = {
	async 'a saga starts if and only if its transaction commits, and once for an id'(subject) {
		const rolledBack = subject.tx(async (t) => {
			await t.startSaga.run({ code: 'echo', n: 1 }, { id: 'ada@example.com' });
			throw new Error('It rolls back.');
		});
		await assert.rejects(rolledBack);
		assert.equal(await subject.status('ada@example.com'), undefined);
		assert.deepEqual(await subject.result('ada@example.com'), { code: 'FLOTILLA_SAGA_NOT_FOUND' });
		assert.equal((await subject.start('ada@example.com', 'echo', 2)).isNew, true);
		assert.equal(await subject.result('ada@example.com'), 2);
		assert.equal((await subject.start('ada@example.com', 'echo', 3)).isNew, false);
		assert.equal(await subject.result('ada@example.com'), 2);
	},

	async 'a bad start is rejected, and changes nothing'(subject) {
		await subject.start('taken', 'echo');
		const starts: readonly ((t: FlowsTransaction) => Promise<unknown>)[] = [
			(t) => t.startSaga.other({ code: 'echo' }, { id: 'taken' }),
			(t) => t.startSaga.run({ code: 'echo' }, { id: 'with a space' }),
			(t) => t.startSaga.run({ code: 7 as never }, { id: 'bad' }),
			(t) => t.startSaga.run({ code: 'echo' }, { key: 'bad' } as never),
			(t) => t.signal('bad', 'flotilla:child bad'),
		];
		for (const start of starts)
			await assert.rejects(subject.tx(start), /was not sent|did not start|failed/);
		assert.equal(await subject.status('bad'), undefined);
	},

	async 'signals that come before the start are kept, and a late one is reported to its sender'(
		subject,
	) {
		assert.equal(await subject.tx((t) => t.signal('early', 'word', 'one')), 'early');
		assert.equal(await subject.status('early'), undefined);
		const outcome = await subject.tx(async (t) => {
			await t.startSaga.run({ code: 'listen' }, { id: 'early' });
			return t.signal('early', 'word', 'two');
		});
		assert.equal(outcome, 'queued');
		assert.deepEqual(await subject.result('early'), ['one', 'two']);
		assert.equal(await subject.tx((t) => t.signal('early', 'word', 'three')), 'ended');
	},

	async 'a declared error is the result of a saga, and shows in its status'(subject) {
		await subject.start('declined', 'decline');
		assert.deepEqual(await subject.result('declined'), { code: 'declined' });
		assert.deepEqual(await subject.status('declined'), {
			state: 'rejected',
			hasEnded: true,
			steps: [],
		});
	},

	async 'cancelling a waiting saga compensates it'(subject) {
		await subject.start('sleeper', 'bookAndWait');
		await subject.untilWaiting('sleeper');
		assert.equal(await subject.tx((t) => t.cancelSaga('sleeper')), true);
		assert.deepEqual(await subject.result('sleeper'), { code: 'FLOTILLA_SAGA_COMPENSATED' });
		assert.deepEqual(await subject.texts('sleeper'), ['sleeper booked', 'sleeper released']);
		assert.equal(await subject.tx((t) => t.cancelSaga('sleeper')), false);
	},

	async 'cancelling a saga aborts the step that hangs'(subject) {
		await subject.start('hanger', 'bookAndHang');
		while (aborted.get('hanger') !== 'not yet') await setImmediate();
		await subject.tx((t) => t.cancelSaga('hanger'));
		assert.deepEqual(await subject.result('hanger'), { code: 'FLOTILLA_SAGA_COMPENSATED' });
		assert.deepEqual(await subject.texts('hanger'), ['hanger booked', 'hanger released']);
		while (aborted.get('hanger') === 'not yet') await setImmediate();
		assert.match(aborted.get('hanger') ?? '', /was cancelled/);
	},

	async 'a compensation waits for a step whose outcome stays unknown, until an operator skips it'(
		subject,
	) {
		await subject.start('broken', 'bookAndBreak');
		await subject.untilFailed('broken');
		await subject.tx((t) => t.cancelSaga('broken'));
		while (keys.get('broken')?.length === 1) await setImmediate();
		while ((await subject.admin.skip({ id: 'broken' })).items.length === 0)
			assert.equal((await subject.status('broken'))?.state, 'compensating');
		assert.deepEqual(await subject.result('broken'), { code: 'FLOTILLA_SAGA_COMPENSATED' });
		assert.deepEqual(await subject.texts('broken'), [
			'broken booked',
			'broken charged',
			'broken released',
		]);
	},

	async 'a retry that is rejected before its call does not forget the effect of the first attempt'(
		subject,
	) {
		await subject.start('checked', 'checkAndBook');
		await subject.untilFailed('checked');
	},

	async 'the strictest policy of the steps that have failed together holds'(subject) {
		await subject.start('both', 'twoFail');
		await subject.untilFailed('both');
		assert.equal(keys.get('both')?.length, 2);
	},

	async 'the caller and the parent of a terminated saga learn of its end'(subject) {
		await subject.start('over', 'orphan');
		await subject.untilWaiting('over-child');
		await subject.admin.terminate({ id: 'over-child' });
		assert.deepEqual(await subject.result('over-child'), { code: 'FLOTILLA_SAGA_TERMINATED' });
		assert.deepEqual(await subject.result('over'), { code: 'FLOTILLA_SAGA_COMPENSATED' });
	},

	async 'a step is retried after its timeout, under the same key'(subject) {
		await subject.start('slow', 'timeOut');
		assert.equal(await subject.result('slow'), 'done');
		assert.deepEqual([keys.get('slow')?.length, new Set(keys.get('slow')).size], [3, 1]);
	},

	async 'a retry with a later time in its input takes effect once, also further down'(subject) {
		for (const depth of [0, 1]) {
			await subject.start(`time${depth}`, 'sendTime', depth);
			assert.equal(await subject.result(`time${depth}`), null);
			assert.deepEqual(await subject.texts(`time${depth}`), [`time${depth} sent`]);
		}
	},

	async 'a saga continues as new with its signals, and its steps take effect again'(subject) {
		await subject.tx(async (t) => {
			await t.startSaga.run({ code: 'loop', n: 1 }, { id: 'loop' });
			for (const word of ['a', 'b', 'c']) await t.signal('loop', 'word', word);
		});
		assert.equal(await subject.result('loop'), 'c');
		assert.deepEqual(await subject.texts('loop'), ['loop round 1', 'loop round 2', 'loop round 3']);
		assert.equal((await subject.status('loop'))?.steps.length, 2);
	},

	async 'the caller of a saga that continues as new gets the last result, also when it asks again'(
		subject,
	) {
		const call = () => subject.client.run({ code: 'countDown', n: 3 }, { idempotencyKey: 'down' });
		assert.deepEqual([await call(), await call()], ['zero', 'zero']);
	},

	async 'a parent gets the results and errors of its children'(subject) {
		assert.deepEqual(await subject.client.run({ code: 'children' }), [1, 2, 3, 'declined']);
	},

	async 'compensating a parent compensates its children, running or completed, the last one first'(
		subject,
	) {
		await subject.start('parent', 'giveUp');
		await subject.untilWaiting('parent-waiting');
		await subject.tx((t) => t.signal('parent', 'word', 'stop'));
		assert.deepEqual(await subject.result('parent'), { code: 'declined' });
		assert.deepEqual(await subject.texts('parent'), [
			'parent-done booked',
			'parent-waiting booked',
			'parent-waiting released',
			'parent-done released',
		]);
	},

	async 'a cancelled child rejects the step of its parent'(subject) {
		await subject.start('above', 'orphan');
		await subject.untilWaiting('above-child');
		await subject.tx((t) => t.cancelSaga('above-child'));
		assert.deepEqual(await subject.result('above'), { code: 'FLOTILLA_SAGA_COMPENSATED' });
	},

	async 'parallel steps may return more than one transaction can hold'(subject) {
		assert.equal(await subject.client.run({ code: 'large' }), 25);
	},
};

/** Runs all behaviours. @param start Starts the instances of an app. */
export async function testSagaControl(
	t: TestContext,
	start: (app: App) => Promise<readonly Fleet[]>,
): Promise<void> {
	keys.clear();
	aborted.clear();
	const flows = new FlowsApp(codes);
	const subject = new Subject(flows, await start(flows.app));
	for (const [name, behaviour] of Object.entries(behaviours))
		await t.test(name, () => behaviour(subject));
}
