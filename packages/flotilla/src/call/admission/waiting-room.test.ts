import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Telemetry } from '../../telemetry/telemetry.ts';
import { ManualClock } from '../testing-manual-clock.ts';
import { WaitingRoom } from './waiting-room.ts';

function openRoom() {
	const clock = new ManualClock();
	const telemetry = new Telemetry({ clock, logs: { write: () => {}, flush: async () => {} } });
	const limits = { admissionDelayMs: 1_000, callTimeoutMs: 10_000 };
	const room = new WaitingRoom({ host: { clock }, telemetry, limits }, 'the transactions of east');
	const limitOf = (timeoutMs: number) =>
		room.limitOf({ name: 'east@1/change', principal: undefined, source: '', timeoutMs });
	const waitMs = (timeoutMs: number): number => limitOf(timeoutMs).deadlineMs - clock.monotonicMs();
	return { clock, limitOf, waitMs };
}

test('a request may wait for half of its timeout, and for a quarter while others are rejected', () => {
	const { clock, limitOf, waitMs } = openRoom();
	assert.equal(waitMs(2_000), 1_000);
	assert.match(limitOf(2_000).rejection().message, /FLOTILLA_OVERLOADED: east@1\/change/);
	clock.advance(999);
	assert.equal(waitMs(2_000), 500);
	clock.advance(1);
	assert.equal(waitMs(2_000), 1_000);
});

test('a hasty caller does not shorten the wait of patient ones', () => {
	const { limitOf, waitMs } = openRoom();
	limitOf(100).rejection();
	assert.deepEqual([100, 10_000, Infinity].map(waitMs), [25, 5_000, Infinity]);
});
