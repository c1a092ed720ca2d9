import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../call/testing-manual-clock.ts';
import { isFlotillaError } from '../../../errors/flotilla-error.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { Telemetry } from '../../../telemetry/telemetry.ts';
import { eventLimits } from '../limits.ts';
import { Announcements } from './announcements.ts';

function open(notify: (emitter: string) => Promise<void>) {
	const clock = new ManualClock();
	const logs = { write: () => {}, flush: async () => {} };
	const announcements = new Announcements({
		host: { ...nodeHost(), clock, logs },
		telemetry: new Telemetry({ clock, logs }),
		notify: ({ emitter }) => notify(emitter),
	});
	return { announcements, clock };
}

const to = (emitter: string) => ({ subscriber: 'mail', version: 1, events: [], emitter });

test('an emitter hears of its subscriber again in time, although another one is unavailable', async () => {
	let reported = 0;
	const { announcements, clock } = open(async (emitter) => {
		if (emitter === 'stock@1') throw new Error('it is unavailable');
		reported++;
	});
	for (const emitter of ['orders@1', 'stock@1'])
		void announcements.announce(to(emitter)).catch(() => {});
	for (let passedMs = 0; passedMs < 2 * eventLimits.subscriptionRenewIntervalMs; passedMs += 500) {
		clock.advance(500);
		await new Promise(setImmediate);
	}
	assert.equal(reported, 2);
	announcements.close();
});

test('a renewal that fails is repeated soon', async () => {
	let reported = 0;
	const { announcements, clock } = open(async () => {
		if (++reported === 1) throw new Error('its database is unavailable');
	});
	announcements.renewLater(to('orders@1'));
	for (const [passedMs, expected] of [
		[eventLimits.subscriptionRenewIntervalMs, 1],
		[1_000, 2],
		[eventLimits.subscriptionRenewIntervalMs, 3],
	] as const) {
		clock.advance(passedMs);
		await new Promise(setImmediate);
		assert.equal(reported, expected);
	}
	announcements.close();
});

test('a process that stops before its emitters know of it says so', async () => {
	const { announcements, clock } = open(() => Promise.reject(new Error('it is unavailable')));
	const known = announcements.announce(to('stock@1'));
	announcements.close();
	const rejected = assert.rejects(known, (error) => isFlotillaError(error, 'FLOTILLA_UNAVAILABLE'));
	await new Promise(setImmediate);
	clock.advance(1_000);
	await rejected;
});
