import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { Cancellation } from '../context/cancellation.ts';
import type { Context } from '../context/context.ts';
import { runInContext } from '../context/current.ts';
import { DeclaredError } from '../contract/declared-error.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { transportLimits } from '../transport/limits.ts';
import type { ResilienceOptions } from './resilient.ts';
import { ResilientCallers } from './resilient-callers.ts';
import { advancing } from './testing-advancing.ts';
import { ManualClock } from './testing-manual-clock.ts';

/** A resilient caller whose retry delays are the longest possible ones. */
function open(options: ResilienceOptions = {}) {
	const clock = new ManualClock();
	const warnings: string[] = [];
	const log = { warn: (message: string) => void warnings.push(message) } as never;
	const random = { next: () => 1 } as never;
	const { resilient } = new ResilientCallers({ host: { clock, random }, log });
	return { clock, resilient, sms: resilient('sms', options), warnings };
}

const broken = new Error('503');
const fail = () => {
	throw broken;
};

test('a failed request is retried with exponential backoff, and rejects with its last error', async () => {
	const { clock, sms } = open({ retries: 3 });
	const triedMs: number[] = [];
	const startMs = clock.monotonicMs();
	const sent = sms.run(() => {
		triedMs.push(clock.monotonicMs() - startMs);
		return fail();
	});
	sent.catch(() => {});
	await turn();
	await assert.rejects(advancing(clock, sent, 100), broken);
	assert.deepEqual(triedMs, [0, 200, 600, 1_400]);
});

test('a request succeeds with the first response, and a declared error is one', async () => {
	const { clock, sms } = open({ retries: 3 });
	let attempts = 0;
	const second = sms.run(() => (++attempts === 2 ? 'sent' : fail()));
	assert.equal(await advancing(clock, second, 100), 'sent');
	const rejection = new DeclaredError('mail@1/send', 'undeliverable', {});
	const rejected = sms.run(() => {
		attempts++;
		throw rejection;
	});
	await assert.rejects(rejected, rejection);
	assert.equal(attempts, 3);
	assert.equal(clock.timers, 0);
});

test('an attempt that is silent for too long is aborted, and may have taken effect', async () => {
	const { clock, sms } = open({ attemptTimeoutMs: 500 });
	let signal: AbortSignal | undefined;
	const sent = sms.run((given) => {
		signal = given;
		return new Promise(() => {});
	});
	clock.advance(499);
	assert.equal(signal?.aborted, false);
	clock.advance(1);
	assert.equal(signal?.aborted, true);
	await assert.rejects(sent, { code: 'FLOTILLA_DEADLINE_EXCEEDED', effect: 'unknown' });
});

test('requests beyond the limit are rejected, counted across all calls that use the same name', async () => {
	const { resilient, sms } = open({ concurrency: 2 });
	const result = Promise.withResolvers<void>();
	const first = [sms.run(() => result.promise), resilient('sms').run(() => result.promise)];
	await assert.rejects(
		resilient('sms').run(() => assert.fail()),
		{ code: 'FLOTILLA_OVERLOADED' },
	);
	await resilient('mail').run(() => {});
	result.resolve();
	await Promise.all(first);
	await sms.run(() => {});
});

test('a server that fails gets no requests for a while, then one that finds out', async () => {
	const { clock, sms, warnings } = open();
	for (let count = 0; count < transportLimits.breakerMinCalls; count++) {
		await assert.rejects(sms.run(fail), broken);
	}
	assert.equal(warnings.length, 1);
	const details = { operation: 'sms' };
	const spared = { code: 'FLOTILLA_UNAVAILABLE', cause: broken, details };
	await assert.rejects(
		sms.run(() => assert.fail()),
		spared,
	);
	clock.advance(transportLimits.breakerOpenMinMs);
	const probe = Promise.withResolvers<void>();
	const probing = sms.run(() => probe.promise);
	await assert.rejects(
		sms.run(() => assert.fail()),
		spared,
	);
	probe.resolve();
	await probing;
	await sms.run(() => {});
});

test('nothing is repeated for a caller that has left, or will have left by then', async () => {
	const { clock, sms } = open({ retries: 5 });
	const cancellation = new Cancellation();
	const context = { cancellation, priority: 'normal', deadlineMs: clock.monotonicMs() + 500 };
	const runFor = (work: () => unknown) =>
		runInContext(context as unknown as Context, () => sms.run(work), undefined, undefined);
	let attempts = 0;
	const failing = runFor(() => {
		attempts++;
		return fail();
	});
	await assert.rejects(advancing(clock, failing, 100), broken);
	assert.equal(attempts, 2, 'the next delay would end after the deadline');
	const silent = runFor(() => new Promise(() => {}));
	const reason = new FlotillaError('FLOTILLA_CANCELLED', 'The caller left.');
	cancellation.cancel(reason);
	await assert.rejects(silent, reason);
	assert.equal(clock.timers, 0);
});

/** Runs `work` for a caller that stops waiting after a turn of the event loop. */
async function leaving(code: ErrorCode, work: () => Promise<unknown>): Promise<void> {
	const cancellation = new Cancellation();
	const context = { cancellation, priority: 'normal', deadlineMs: Infinity } as Context;
	const rejected = assert.rejects(runInContext(context, work, undefined, undefined), { code });
	await turn();
	cancellation.cancel(new FlotillaError(code, 'The caller left.'));
	await rejected;
}

test('a caller that leaves during backoff causes no further request', async () => {
	const { sms } = open({ retries: 5 });
	let attempts = 0;
	await leaving('FLOTILLA_CANCELLED', () => sms.run(() => ++attempts && fail()));
	assert.equal(attempts, 1);
});

test('callers with hasty deadlines do not open the circuit breaker for others', async () => {
	const { sms } = open();
	for (let count = 0; count < transportLimits.breakerMinCalls; count++) {
		await leaving('FLOTILLA_DEADLINE_EXCEEDED', () => sms.run(() => new Promise(() => {})));
	}
	await sms.run(() => {});
});

test('bounds that make no sense are rejected', () => {
	const { resilient } = open();
	for (const options of [
		{ concurrency: 0 },
		{ attemptTimeoutMs: 0.5 },
		{ attemptTimeoutMs: 2 ** 31 },
		{ retries: -1 },
	]) {
		assert.throws(() => resilient(JSON.stringify(options), options), TypeError);
	}
});
