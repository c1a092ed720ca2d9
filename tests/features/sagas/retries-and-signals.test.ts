import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
import { Replay } from './testing-replay.ts';
import { begin } from './testing-running-saga.ts';
import type { Code } from './testing-sagas.ts';

const dayMs = 86_400_000;

// https://github.com/temporalio/temporal/pull/2771: a signal woke a workflow that was waiting for its retry.
test('signals do not use up the attempts of a step before its delay is over', async () => {
	await using replay = new Replay();
	let runs = 0;
	const charge = (): never => {
		throw new Error(`Attempt ${++runs} fails.`);
	};
	const retry = { maxAttempts: 3, initialDelayMs: 60_000 };
	const saga = await begin(replay, { main: (s) => s.step('charge', charge, { retry }) });
	await saga.resting();
	for (const note of ['a', 'b']) {
		await saga.signal('note', note);
		await saga.resting();
	}
	assert.deepEqual([runs, (await saga.show())?.state], [1, 'retrying']);
});

test('only a saga that resumes by itself says when', async () => {
	await using replay = new Replay();
	const saga = await begin(replay, {
		async main(s) {
			await s.wait('reply', z.string());
			await s.wait('receipt', z.string(), { timeoutMs: dayMs });
		},
	});
	assert.equal((await saga.resting()).wakeAtMs, undefined);
	const repliedAtMs = replay.clock.wallMs();
	await saga.signal('reply', 'yes');
	const { wakeAtMs = 0 } = await saga.resting();
	assert.ok(wakeAtMs >= repliedAtMs + dayMs && wakeAtMs <= replay.clock.wallMs() + dayMs);
	await saga.signal('receipt', 'thanks');
	const ended = await saga.resting();
	assert.deepEqual([ended.state, ended.wakeAtMs], ['completed', undefined]);
});

// https://github.com/inngest/inngest/issues/2016: a step whose result could not be stored ran again and again.
test('a step whose result cannot be stored runs once, and fails its saga', async () => {
	await using replay = new Replay();
	let runs = 0;
	const saga = await begin(replay, { main: (s) => s.step('pay', () => new Response(`${++runs}`)) });
	assert.deepEqual([(await saga.resting()).state, runs], ['failed', 1]);
});

// https://github.com/restatedev/sdk-typescript/pull/537: a sleep until a time that had passed crashed the service.
test('a wait until a deadline that has passed ends at once', async () => {
	await using replay = new Replay();
	const saga = await begin(replay, {
		async main(s) {
			await s.sleep('remind', -dayMs);
			return (await s.wait('reply', z.string(), { timeoutMs: -1 })) ?? 'late';
		},
	});
	assert.equal(await saga.result(), 'late');
});

// https://github.com/apache/incubator-kie/issues/6946: the failure of a subflow left its parent stuck.
test('a saga compensates when the saga of another service that it called was compensated', async () => {
	await using replay = new Replay();
	const Bank = contract('bank', {
		version: 1,
		commands: { debit: { idempotent: true, errors: { declined: z.object({}) } } },
	});
	const Payments = contract('payments', { version: 1, commands: { pay: { timeoutMs: 60_000 } } });
	const Trips = contract('trips', { version: 1, commands: { book: { timeoutMs: 60_000 } } });
	const seat: string[] = [];
	const services = [
		service(Bank, () => ({
			commands: { debit: (_, { errors }) => Promise.reject(errors.declined({})) },
		})),
		service(Payments, { needs: { bank: Bank }, migrations: [] }, ({ saga, call }) => ({
			commands: { pay: () => saga((s) => s.step('debit', () => call.bank.debit())) },
		})),
		service(Trips, { needs: { payments: Payments }, migrations: [] }, ({ saga, call }) => ({
			commands: {
				book: () =>
					saga(async (s) => {
						await s.step('hold', () => void seat.push('held'), {
							compensate: () => void seat.push('released'),
						});
						await s.step('pay', () => call.payments.pay());
					}),
			},
		})),
	];
	const fleet = await replay.settled(replay.start(app('travel', services)));
	await assert.rejects(replay.settled(fleet.client(Trips).book()), {
		code: 'FLOTILLA_SAGA_COMPENSATED',
	});
	assert.deepEqual(seat, ['held', 'released']);
});

// https://github.com/Azure/durabletask/issues/509: an orchestration raced two events, worked, and continued as new. The
// next execution did not get an event that had been raised before.
test('the signal that a wait for several names has not taken survives continueAsNew', async () => {
	await using replay = new Replay();
	const handled: string[] = [];
	const saga = await begin(replay, {
		async main(s) {
			const { name } = await s.waitForAny({ a: z.string(), b: z.string() });
			await s.step('handle', () => void handled.push(name));
			await s.sleep('work', 20_000);
			return s.continueAsNew({ code: 'main' });
		},
	});
	for (const name of ['a', 'b']) {
		assert.equal(await saga.signal(name, name), 'queued');
		await saga.resting();
	}
	replay.clock.advance(20_000);
	await saga.resting();
	assert.deepEqual(handled, ['a', 'b']);
});

// https://github.com/microsoft/durabletask-dotnet/issues/387: of events sent quickly to a loop of wait, timer and
// `ContinueAsNew`, some were lost.
test('a loop that continues as new after each signal gets every one, in order', async () => {
	await using replay = new Replay();
	const saga = await begin(replay, {
		async main(s, { n }) {
			const number = await s.wait('count', z.int());
			await s.sleep('pause', 0);
			return number === n && n < 20 ? s.continueAsNew({ code: 'main', n: n + 1 }) : [n, number];
		},
	});
	for (let number = 0; number <= 20; number++) await saga.signal('count', number);
	assert.deepEqual(await saga.result(), [20, 20]);
});

// https://github.com/Azure/azure-functions-durable-extension/issues/3255: waits that had timed out took later events.
test('waits that have timed out leave the next signal to the open one', async () => {
	await using replay = new Replay();
	const saga = await begin(replay, {
		async main(s) {
			for (let round = 1; ; round++) {
				if (await s.wait('reply', z.string(), { timeoutMs: 10_000 })) return round;
			}
		},
	});
	for (let round = 1; round <= 3; round++) {
		await saga.resting();
		replay.clock.advance(10_000);
	}
	await saga.signal('reply', 'yes');
	assert.equal(await saga.result(), 4);
});

// https://github.com/temporalio/sdk-python/issues/347: a signal that cannot be deserialized should be dropped.
test('a signal that makes its schema throw is skipped, and the next one is taken', async () => {
	await using replay = new Replay();
	const Link = z.string().refine((text) => new URL(text).protocol === 'https:');
	const saga = await begin(replay, { main: (s) => s.wait('link', Link) });
	await saga.tx(async (t) => {
		for (const data of [7, 'no URL', 'https://example.com']) await t.signal('one', 'link', data);
	});
	const { state, error } = await saga.resting();
	assert.equal(state, 'completed', error);
	assert.equal(await saga.result(), 'https://example.com');
});

for (const remedy of ['a fixed schema', 'a valid signal']) {
	test(`a wait whose signal does not match fails instead of timing out, and continues with ${remedy}`, async () => {
		await using replay = new Replay();
		const waitFor =
			(schema: z.ZodType): Code =>
			async (s) =>
				`${await s.wait('paid', schema, { timeoutMs: dayMs })}`;
		let saga = await begin(replay, { main: waitFor(z.int()) });
		await saga.signal('paid', '12');
		await saga.resting();
		replay.clock.advance(dayMs);
		const { state, error = '' } = await saga.resting();
		assert.equal(state, 'failed');
		assert.match(error, /its signal does not match the schema/);
		if (remedy === 'a valid signal') await saga.signal('paid', 12);
		else {
			await saga.stop();
			saga = await begin(replay, { main: waitFor(z.string()) });
		}
		await saga.retry();
		assert.equal(await saga.result(), '12');
	});
}

for (const source of ['step', 'signal']) {
	test(`a union drops no field of a ${source}`, async () => {
		await using replay = new Replay();
		const Net = z.object({ net: z.int() });
		const output = z.union([Net, Net.extend({ tax: z.int() })]);
		const price = { net: 10, tax: 2 };
		const saga = await begin(replay, {
			main: (s) =>
				source === 'step'
					? s.step('price', () => price, { output })
					: s.wait('price', output, { timeoutMs: dayMs }),
		});
		await saga.signal('price', price);
		await saga.resting();
		replay.clock.advance(dayMs);
		const { state, error = '' } = await saga.resting();
		assert.equal(state, 'failed');
		assert.match(error, /tax: This field would be lost/);
	});
}

// https://github.com/inngest/inngest-js/issues/1617: a run stayed running until the timeout of a wait that had lost a race.
test('a saga ends although a wait that has lost a race has a day left', async () => {
	await using replay = new Replay();
	const saga = await begin(replay, {
		main: (s) =>
			Promise.race([s.wait('veto', z.string(), { timeoutMs: dayMs }), s.wait('go', z.string())]),
	});
	await saga.resting();
	await saga.signal('go', 'gone');
	assert.equal((await saga.resting()).state, 'completed');
	assert.equal(await saga.signal('veto', 'too late'), 'ended');
});

// https://github.com/inngest/inngest-py/pull/223: nested steps, which are not supported, needed to fail their parent step.
test('a step inside a step fails, instead of leaving a journal that rejects the next start', async () => {
	await using replay = new Replay();
	const main: Code = async (s) => {
		await s.step('outer', () => s.step('inner', () => 1));
		await s.wait('go', z.null());
	};
	const before = await begin(replay, { main });
	await before.resting();
	await before.stop();
	const after = await begin(replay, { main });
	assert.match((await after.resting()).error, /'inner'/);
});

// https://github.com/temporalio/sdk-typescript/issues/1744: nested `Promise.all` of activities could not be replayed.
test('nested branches with steps of one name keep their own results after a restart', async () => {
	await using replay = new Replay();
	let runs = 0;
	const main: Code = async (s) => {
		const branch = async (ms: number): Promise<number> => {
			await s.sleep('pause', ms);
			return s.step('work', () => {
				runs++;
				return ms;
			});
		};
		const group = (times: readonly number[]) => Promise.all(times.map(branch));
		const results = await Promise.all([group([60, 20, 40]), group([10, 50, 30])]);
		await s.wait('go', z.null());
		return results.flat();
	};
	const before = await begin(replay, { main });
	await replay.until(() => runs === 6, 1);
	await before.resting();
	await before.stop();
	const after = await begin(replay, { main });
	await after.signal('go');
	assert.deepEqual([await after.result(), runs], [[60, 20, 40, 10, 50, 30], 6]);
});

// https://github.com/microsoft/duroxide/issues/32: generated ids of children collided after `continue_as_new`.
test('each run of a loop gets its own child of the same name', async () => {
	await using replay = new Replay();
	const saga = await begin(replay, {
		async main(s, { n }) {
			const echo = await s.child.other('echo', { code: 'echo', n });
			return echo === n && n < 3 ? s.continueAsNew({ code: 'main', n: n + 1 }) : echo;
		},
		echo: async (_, { n }) => n,
	});
	assert.equal(await saga.result(), 3);
});

// https://github.com/dapr/dapr/pull/10400: a parent hung in silence, because a child of its previous run held the id of the next.
test('a parent shows an error while the child of its previous run has the id of the next', async () => {
	await using replay = new Replay();
	const saga = await begin(replay, {
		async main(s, { n }) {
			const child = s.child.other('worker', { code: 'wait' }, { id: 'worker' });
			return n === 0 ? s.continueAsNew({ code: 'main', n: 1 }) : child;
		},
		wait: (s) => s.wait('go', z.null()),
	});
	await replay.until(() => replay.logged('a saga failed and will be retried').length > 0, 1);
	assert.match((await saga.resting()).error, /another saga has the id 'worker'/);
});

// https://github.com/temporalio/sdk-go/pull/215: a parent that was cancelled while its child started never cancelled the child.
test('a parent that is cancelled during the first step of its child ends that child', async () => {
	await using replay = new Replay();
	const saga = await begin(replay, {
		main: (s) => s.child.other('child', { code: 'cancel' }, { id: 'child' }),
		async cancel(s) {
			await s.tx('cancel the parent', (t) => t.cancelSaga('one'));
			await s.wait('go', z.null());
		},
	});
	assert.deepEqual(await saga.result(), { code: 'FLOTILLA_SAGA_COMPENSATED' });
	assert.equal((await saga.show('child'))?.state, 'compensated');
});
