import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Telemetry } from '../../telemetry/telemetry.ts';
import { ManualClock } from '../testing-manual-clock.ts';
import { WaitingRoom } from './waiting-room.ts';

test('a request may wait for half of its timeout, and for a quarter while others are rejected', () => {
	const clock = new ManualClock();
	const telemetry = new Telemetry({ clock, logs: { write: () => {}, flush: async () => {} } });
	const limits = { admissionDelayMs: 1_000, callTimeoutMs: 10_000 };
	const room = new WaitingRoom({ host: { clock }, telemetry, limits }, 'the transactions of east');
	const request = { name: 'east@1/change', principal: undefined, source: '', timeoutMs: 2_000 };
	const waitMs = (): number => room.limitOf(request).deadlineMs - clock.monotonicMs();
	assert.equal(waitMs(), 1_000);
	assert.match(room.limitOf(request).rejection().message, /FLOTILLA_OVERLOADED: east@1\/change/);
	clock.advance(1_999);
	assert.equal(waitMs(), 500);
	clock.advance(1);
	assert.equal(waitMs(), 1_000);
});
