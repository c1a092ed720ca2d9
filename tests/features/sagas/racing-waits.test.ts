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

const payer = async (s: Steps): Promise<string> => (await paid(s)).toUpperCase();

/** Races in which nothing shows that the wait has lost. */
const hidden: Readonly<Record<string, (s: Steps) => Promise<unknown>>> = {
	'an async function': (s) => Promise.race([payer(s), s.sleep('patience', 100)]),
	'`Promise.all`': (s) =>
		Promise.race([Promise.all([paid(s), s.wait('packed', z.null())]), s.sleep('patience', 100)]),
	'another race': (s) => Promise.race([Promise.race([paid(s)]), s.sleep('patience', 100)]),
	'a branch with an earlier step': (s) =>
		Promise.race([s.step('ask', () => {}).then(() => payer(s)), s.sleep('patience', 100)]),
};

for (const [name, race] of Object.entries(hidden)) {
	for (const moment of ['before', 'after']) {
		test(`a loser inside ${name} fails the saga, if the signal comes ${moment} the next wait begins`, async () => {
			await using replay = new Replay();
			const saga = await begin(replay, {
				async main(s) {
					await race(s);
					await s.wait('go', z.null());
					return paid(s);
				},
			});
			await saga.reached('wait go');
			if (moment === 'before') await saga.signal('paid', 'card');
			await saga.resting();
			await saga.signal('go');
			const { state, error } = await saga.resting();
			assert.equal(state, 'failed');
			assert.match(String(error), /FLOTILLA_WAITS_OVERLAP.*'wait paid#2'.*'wait paid'/);
		});
	}
}

test('a saga whose waits overlap continues with the signal once its code is corrected', async () => {
	await using replay = new Replay();
	const code = (wait: (s: Steps) => Promise<string>): Record<string, Code> => ({
		async main(s) {
			await Promise.race([wait(s), s.sleep('patience', 100)]);
			return paid(s);
		},
	});
	const before = await begin(replay, code(payer));
	await before.reached('sleep patience');
	replay.clock.advance(200);
	assert.equal((await before.resting()).state, 'failed');
	await before.signal('paid', 'card');
	await before.stop();
	const saga = await begin(replay, code(paid));
	await saga.retry();
	assert.equal(await saga.result(), 'card');
});

/** Ways to need a payment and a sleep, in which the payment comes first. */
const joins: Readonly<Record<string, (s: Steps) => Promise<unknown>>> = {
	'`Promise.all`': async (s) => (await Promise.all([payer(s), s.sleep('rest', 100)]))[0],
	'a later `await`': async (s) => {
		const payment = payer(s);
		await s.sleep('rest', 100);
		return payment;
	},
};

for (const [name, join] of Object.entries(joins)) {
	test(`a wait may follow one whose result has joined the code by ${name}`, async () => {
		await using replay = new Replay();
		const saga = await begin(replay, {
			main: async (s) => [await join(s), await join(s), await join(s)],
		});
		for (const by of ['ada', 'bob', 'cy']) await saga.signal('paid', by);
		assert.deepEqual(await saga.result(), ['ADA', 'BOB', 'CY']);
	});
}

const concurrent: Readonly<Record<string, Code>> = {
	'begin together': (s) => Promise.all([paid(s), paid(s)]),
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
