import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { Replay } from './testing-replay.ts';
import { begin } from './testing-running-saga.ts';
import type { Code } from './testing-sagas.ts';

type Steps = Parameters<Code>[0];

const dayMs = 86_400_000;
const paid = (s: Steps): Promise<string> => s.wait('paid', z.string());

/** Ways to wait for a payment, but not for long. */
const races: Readonly<Record<string, (s: Steps) => Promise<unknown>>> = {
	'a race against a sleep': (s) => Promise.race([paid(s), s.sleep('patience', 100)]),
	'a race against a step': (s) => Promise.race([paid(s), s.step('look', () => {})]),
	'a race against a child': (s) => Promise.race([paid(s), s.child.other('c', { code: 'child' })]),
	'a race against another wait': (s) =>
		Promise.race([paid(s), s.wait('veto', z.string(), { timeoutMs: 100 })]),
	'`Promise.any`': (s) => Promise.any([paid(s), s.sleep('patience', 100)]),
	'a race of converted results': (s) =>
		Promise.race([paid(s).then((by) => ({ by })), s.sleep('patience', 100).then(() => 'late')]),
	'a race of a wait for several names': (s) =>
		Promise.race([s.waitForAny({ paid: z.string(), veto: z.string() }), s.sleep('patience', 100)]),
	'a race of a wait with a timeout': (s) =>
		Promise.race([s.wait('paid', z.string(), { timeoutMs: 9 * dayMs }), s.sleep('patience', 100)]),
};

for (const [name, race] of Object.entries(races)) {
	test(`the loser of ${name} leaves early and late signals to the next waits, also after a restart`, async () => {
		await using replay = new Replay();
		const codes: Record<string, Code> = {
			child: async () => null,
			async main(s) {
				await race(s);
				await s.wait('go', z.null());
				return [await paid(s), await paid(s)];
			},
		};
		const before = await begin(replay, codes);
		await before.reached('wait go');
		await before.signal('paid', 'early');
		await before.resting();
		await before.stop();
		const saga = await begin(replay, codes);
		await saga.signal('go');
		await saga.resting();
		await saga.signal('paid', 'late');
		assert.deepEqual(await saga.result(), ['early', 'late']);
	});
}

test('a signal during the step after a lost race reaches the next wait', async () => {
	await using replay = new Replay();
	const reminder = Promise.withResolvers<void>();
	const saga = await begin(replay, {
		async main(s) {
			await Promise.race([paid(s), s.sleep('patience', 100)]);
			await s.step('remind', () => reminder.promise);
			return paid(s);
		},
	});
	await saga.reached('remind');
	await saga.signal('paid', 'card');
	const untilMs = replay.clock.wallMs() + 3_000;
	await replay.until(() => replay.clock.wallMs() > untilMs, 50);
	reminder.resolve();
	assert.equal(await saga.result(), 'card');
});

test('a loser that the code awaits again gets the signal that has come in between', async () => {
	await using replay = new Replay();
	const saga = await begin(replay, {
		async main(s) {
			const payment = paid(s);
			await Promise.race([payment, s.sleep('patience', 100)]);
			await s.wait('go', z.null());
			return await payment;
		},
	});
	await saga.reached('wait go');
	await saga.signal('paid', 'card');
	await saga.resting();
	await saga.signal('go');
	assert.equal(await saga.result(), 'card');
});

test('a loser inside an async function comes after the wait that has replaced it', async () => {
	await using replay = new Replay();
	const saga = await begin(replay, {
		async main(s) {
			const payer = async () => (await paid(s)).toUpperCase();
			for (const ms of [100, 100]) await Promise.race([payer(), s.sleep('patience', ms)]);
			return Promise.race([payer(), s.sleep('the last time', dayMs)]);
		},
	});
	await saga.reached('sleep the last time');
	await saga.signal('paid', 'card');
	assert.equal(await saga.result(), 'CARD');
});

test('losers inside `Promise.all` come after the wait that has replaced them', async () => {
	await using replay = new Replay();
	const saga = await begin(replay, {
		async main(s) {
			const both = Promise.all([paid(s), s.wait('packed', z.null())]);
			await Promise.race([both, s.sleep('patience', 100)]);
			return paid(s);
		},
	});
	await saga.reached('wait paid#2');
	await saga.signal('paid', 'card');
	assert.equal(await saga.result(), 'card');
});

const concurrent: Readonly<Record<string, Code>> = {
	'begin together': (s) => Promise.all([paid(s), paid(s)]),
	'are in parallel branches': (s) =>
		Promise.all([10, 100].map((ms) => s.sleep(`${ms}`, ms).then(() => paid(s)))),
	'are awaited later': async (s) => {
		const first = paid(s);
		await s.sleep('between', 10);
		return Promise.all([first, paid(s)]);
	},
};

for (const [name, main] of Object.entries(concurrent)) {
	test(`two waits that ${name} get one signal each, in order`, async () => {
		await using replay = new Replay();
		const saga = await begin(replay, { main });
		await saga.reached('wait paid#2');
		for (const by of ['ada', 'bob']) await saga.signal('paid', by);
		assert.deepEqual(await saga.result(), ['ada', 'bob']);
	});
}
