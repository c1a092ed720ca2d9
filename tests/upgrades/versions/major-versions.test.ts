import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { type App, app, olderVersion } from 'flotilla';
import { type Address, type Fleet, run, staticRegistry } from 'flotilla/run';
import { freePorts } from '../../../benchmarks/src/load/ports.ts';
import { reopenInVersion2 } from './earlier-data.ts';
import { expectEffects, principalOf } from './testing-effects.ts';
import {
	Audit,
	auditOf,
	conversions,
	effectsOfPayment,
	InCents,
	InEuros,
	partsOf,
	till,
} from './till.ts';

const principal = principalOf('acme');
const due = { ref: 'a', amount: 5 };
const key = { idempotencyKey: 'invoice 17' };
const waitMs = 700;

/** A data directory on which releases run one after another. */
async function openData() {
	const data = await mkdtempDisposable(join(tmpdir(), 'major-'));
	const start = (release: App) => run(release, { dataDir: data.path, logLevel: 'error' });
	return {
		...data,
		start,
		async within<T>(release: App, work: (fleet: Fleet) => Promise<T>): Promise<T> {
			await using fleet = await start(release);
			return await work(fleet);
		},
	};
}

const euros = (fleet: Fleet) => fleet.client(InEuros, { principal });
const cents = (fleet: Fleet) => fleet.client(InCents, { principal });
const failAt = (at: string) => (place: string) => {
	if (place === at) throw new Error(`interrupted at ${at}`);
};

for (const [from, to] of [
	[1, 2],
	[2, 1],
	[2, 2],
] as const) {
	test(`a result and a declared error of version ${from} are replayed by version ${to}`, async () => {
		await using data = await openData();
		const send = (fleet: Fleet) =>
			Promise.all([
				euros(fleet).pay(due, key),
				euros(fleet)
					.pay({ ref: 'b', amount: 5_000 }, { idempotencyKey: 'b' })
					.catch((error) => error.data),
				euros(fleet).subscribe({ ref: 'c', amount: 7 }, { idempotencyKey: 'c' }),
			]);
		const expected = [...effectsOfPayment('a', 'acme', 5), 'acme/c charged 700'];
		const first = await data.within(till(from), async (fleet) => {
			const responses = await send(fleet);
			await expectEffects(fleet, expected);
			return responses;
		});
		assert.deepEqual(
			first.map(({ amount }) => amount),
			[5, 5_000, 7],
		);
		await using fleet = await data.start(till(to));
		assert.deepEqual(await send(fleet), first);
		await assert.rejects(euros(fleet).pay({ ...due, amount: 6 }, key), {
			code: 'FLOTILLA_IDEMPOTENCY_KEY_REUSED',
		});
		await expectEffects(fleet, expected);
	});

	test(`a command that version ${from} has left half done keeps its id and its calls in version ${to}`, async () => {
		await using data = await openData();
		await data.within(till(from, { reach: failAt('charged') }), (fleet) =>
			assert.rejects(euros(fleet).pay(due, key), { effect: 'unknown' }),
		);
		await using fleet = await data.start(till(to));
		await euros(fleet).pay(due, key);
		await expectEffects(fleet, effectsOfPayment('a', 'acme', 5));
	});
}

test('a client that changes its version between two attempts gets a right response, or learns that the command is done', async () => {
	await using data = await openData();
	const refused = { code: 'FLOTILLA_RESULT_OF_OTHER_VERSION', effect: 'done' };
	await data.within(till(1), (fleet) => euros(fleet).pay(due, key));
	const expected = ['a', 'b', 'c'].flatMap((ref) => effectsOfPayment(ref, 'acme', 5));
	await data.within(till(2), async (fleet) => {
		await assert.rejects(cents(fleet).pay({ ...due, amount: 500 }, key), refused);
		const { id } = await euros(fleet).pay({ ref: 'b', amount: 5 }, { idempotencyKey: 'b' });
		const again = await cents(fleet).pay({ ref: 'b', amount: 500 }, { idempotencyKey: 'b' });
		assert.deepEqual(again, { id, amount: 500 });
		await cents(fleet).pay({ ref: 'c', amount: 500 }, { idempotencyKey: 'c' });
		assert.equal(
			(await euros(fleet).pay({ ref: 'c', amount: 5 }, { idempotencyKey: 'c' })).amount,
			5,
		);
		await expectEffects(fleet, expected);
	});
	await using fleet = await data.start(till(1));
	await assert.rejects(euros(fleet).pay({ ref: 'c', amount: 5 }, { idempotencyKey: 'c' }), refused);
	await expectEffects(fleet, expected);
});

/** Leaves two sleeping sagas, two delayed jobs and a waiting event. */
async function leaveWork(fleet: Fleet): Promise<string[]> {
	await euros(fleet).pay(due, key);
	await euros(fleet).remindLater({ ref: 'b', amount: 6 });
	const options = { idempotencyKey: 'c', timeoutMs: 100 };
	await euros(fleet)
		.subscribe({ ref: 'c', amount: 7 }, options)
		.catch(() => {});
	return [...effectsOfPayment('a', 'acme', 5), 'acme/b reminded 600', 'acme/c charged 700'];
}

test('sleeping sagas, delayed jobs and waiting events of version 1 continue in version 2, converted', async () => {
	await using data = await openData();
	const expected = await data.within(till(1, { waitMs, reach: failAt('audited') }), leaveWork);
	await using fleet = await data.start(till(2));
	assert.equal(
		(await euros(fleet).subscribe({ ref: 'c', amount: 7 }, { idempotencyKey: 'c' })).amount,
		7,
	);
	await expectEffects(fleet, expected);
});

test('a rollback continues the work of version 2 whose input it can read', async () => {
	await using data = await openData();
	await data.within(till(2, { waitMs: 2_000, reach: failAt('audited') }), async (fleet) => {
		await euros(fleet).pay(due, key);
		const options = { idempotencyKey: 'c', timeoutMs: 100 };
		await euros(fleet)
			.subscribe({ ref: 'c', amount: 7 }, options)
			.catch(() => {});
		await expectEffects(fleet, effectsOfPayment('a', 'acme', 5).slice(1, 3));
	});
	await using fleet = await data.start(till(1));
	assert.equal(
		(await euros(fleet).subscribe({ ref: 'c', amount: 7 }, { idempotencyKey: 'c' })).amount,
		7,
	);
	await expectEffects(fleet, [...effectsOfPayment('a', 'acme', 5), 'acme/c charged 700']);
});

test('no version starts that would have to guess what a stored amount means', async () => {
	const { bank, payments } = partsOf(2);
	const withoutOlder = app('till', [bank, payments, auditOf(InCents as never)]);
	const never = { waitMs: 3_600_000 };
	const remind = (fleet: Fleet) => euros(fleet).remindLater(due);
	const subscribe = (client: ReturnType<typeof cents>) =>
		client.subscribe(due, { timeoutMs: 300 }).catch(() => {});
	for (const [first, leave, second, message] of [
		[till(1, never), remind, withoutOlder, /payments@1\/remind, which nothing converts/],
		[
			till(1, never),
			(fleet: Fleet) => subscribe(euros(fleet)),
			withoutOlder,
			/payments@1\/subscribe, which nothing converts/,
		],
		[till(2, never), remind, till(1), /payments@2\/remind, but this code has only version 1/],
	] as const) {
		await using data = await openData();
		await data.within<unknown>(first, leave);
		await assert.rejects(data.start(second), { message });
	}
});

test('a subscriber of another app keeps getting its version of an event, or the emitter does not start', async () => {
	await using data = await openData();
	const [payments, auditors] = (await freePorts(2)).map((port) => ({
		host: '127.0.0.1',
		port,
	})) as [Address, Address];
	const start = (name: string, release: App) => {
		const registry = staticRegistry({ payments: [payments], audit: [auditors] });
		const listen = name === 'audit' ? auditors : payments;
		const transport = { registry, token: 'the token of this test', listen };
		return run(release, { dataDir: join(data.path, name), logLevel: 'error', transport });
	};
	const emitter = (version: 1 | 2, ...older: ReturnType<typeof olderVersion>[]) => {
		const parts = partsOf(version);
		return start('payments', app('till', [parts.bank, parts.payments, ...older]));
	};
	const first = await emitter(1);
	await using audit = await start(
		'audit',
		app('auditors', [auditOf(InEuros)], { external: [InEuros] }),
	);
	await audit.ready();
	await first.close();
	await assert.rejects(emitter(2), /'audit' subscribes to payments@1\/paid.*Add `olderVersion`/);
	const { paid: _, ...ofCommands } = conversions as Record<string, unknown>;
	await assert.rejects(
		emitter(2, olderVersion(InEuros, InCents, ofCommands as never)),
		/`paid: \{ data \}`/,
	);
	await using second = await emitter(2, olderVersion(InEuros, InCents, conversions));
	await cents(second).pay({ ref: 'a', amount: 500 });
	const audited = [{ kind: 'audited', ref: 'a', tenant: 'acme', cents: 500 }];
	while ((await audit.client(Audit).effects()).length === 0) await setTimeout(20);
	assert.deepEqual(await audit.client(Audit).effects(), audited);
});

reopenInVersion2('sqlite');
