import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Autoscaler } from './autoscaler.ts';
import { serve } from './testing-fleet.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

/** Returns a function that reports to a new autoscaler. */
function scaler(min: number, max: number) {
	const made = new Autoscaler({ min, max, busy: 0.6, waitingMs: 5_000 });
	return (second: number, ready: number, busy: number, waitingMs: number | null = 0) =>
		made.step(second * 1_000, {
			atMs: second * 1_000,
			busy: Array(ready).fill(busy),
			waitingMs: waitingMs ?? undefined,
		});
}

test('busy instances grow at once, in proportion, and not beyond their maximum', () => {
	const report = scaler(2, 8);
	assert.equal(report(0, 2, 0.65), undefined, 'about right');
	assert.deepEqual(report(1, 2, 0.85), { from: 2, to: 3, why: '75 % busy' });
	assert.equal(report(2, 2, 0.85), undefined, 'the third one starts');
	assert.deepEqual(report(3, 3, 1), { from: 3, to: 6, why: '100 % busy, panic' });
	assert.equal(report(4, 6, 1)?.to, 8);
	assert.equal(report(5, 8, 1), undefined);
});

test('after a doubling within ten seconds, one measurement is enough', () => {
	const after = (busy: number) => {
		const report = scaler(10, 40);
		for (let second = 0; second < 10; second++) report(second, 10, busy);
		return report(10, 10, 0.8);
	};
	assert.equal(after(0.45), undefined);
	assert.deepEqual(after(0.35), { from: 10, to: 14, why: '80 % busy, panic' });
});

test('waiting events add one instance after another', () => {
	const report = scaler(1, 3);
	const why = 'an event has waited for 7 s';
	assert.deepEqual(report(0, 1, 0.1, 7_000), { from: 1, to: 2, why });
	assert.equal(report(5, 2, 0.1, 7_000), undefined);
	assert.equal(report(20, 1, 0.1, 7_000), undefined, 'the second one starts');
	assert.equal(report(21, 2, 0.1, 7_000)?.to, 3);
	assert.equal(report(40, 3, 0.1, 7_000), undefined);
});

test('a fall leaves enough instances for the busiest moment of its calm', () => {
	for (const peakSecond of [20, 160, 320]) {
		const report = scaler(1, 20);
		assert.equal(report(0, 10, 1)?.to, 20);
		const seconds = Array.from({ length: 16 }, (_, look) => 20 * (look + 1));
		const falls = seconds.map((second) => report(second, 20, second === peakSecond ? 0.53 : 0.1));
		assert.equal(falls.at(-1)?.to, 18, `peak at ${peakSecond} s`);
	}
});

test('instances stay within their bounds, and fall by a quarter at most, after five fully measured minutes', async () => {
	const stretch = fc.record({
		looks: fc.integer({ min: 1, max: 40 }),
		everySeconds: fc.constantFrom(2, 20, 20, 400),
		silent: fc.constantFrom(0, 0, 1),
		busy: fc.constantFrom(0, 0.1, 0.8, 1),
		waitingMs: fc.constantFrom(0, 0, 9_000, null),
	});
	let falls = 0;
	const property = fc.property(fc.array(stretch, { minLength: 8 }), (stretches) => {
		const report = scaler(2, 30);
		let [second, instances, troubledAt] = [0, 2, 0];
		for (const { looks, everySeconds, silent, busy, waitingMs } of stretches) {
			for (let look = 0; look < looks; look++) {
				second += everySeconds;
				if (silent > 0 || waitingMs !== 0 || everySeconds > 30) troubledAt = second;
				const { to = instances } = report(second, instances - silent, busy, waitingMs) ?? {};
				assert.ok(to >= 2 && to <= 30 && to >= Math.min(instances - 1, instances * 0.75));
				assert.ok(to >= instances || second - troubledAt >= 300);
				falls += Number(to < instances);
				if (to !== instances) troubledAt = second;
				instances = to;
			}
		}
	});
	await fc.assert(property);
	assert.ok(falls > 0);
});

const step = { forMs: 10 * MINUTE, rate: (atMs: number) => (atMs < 5 * MINUTE ? 10 : 60) };

test('a step to six times the load is followed within 30 s, and with late metrics within 100 s', () => {
	const followedMs = ({ decisions }: ReturnType<typeof serve>): number =>
		(decisions.find(({ to }) => to >= 10)?.atMs ?? Number.NaN) - 5 * MINUTE;
	assert.ok(followedMs(serve(step)) <= 30_000);
	assert.ok(followedMs(serve({ ...step, delivered: (loads) => loads.at(-11) })) <= 100_000);
	assert.deepEqual(serve({ ...step, delivered: (loads) => loads.at(-60) }).decisions, []);
});

test('a ramp only adds instances, and callers hardly notice it', () => {
	const ramp = { forMs: 20 * MINUTE, rate: (atMs: number) => 10 + (5 * atMs) / MINUTE };
	const { decisions, p99Ms } = serve(ramp);
	assert.ok(decisions.every(({ from, to }) => to > from));
	assert.ok(p99Ms <= 1.5 * serve({ ...ramp, instances: 20 }).p99Ms);
});

test('the instances of a spike go again, but not while metrics are missing', () => {
	const spike = { forMs: 2 * HOUR, rate: (atMs: number) => (atMs < MINUTE ? 80 : 2) };
	assert.equal(serve(spike).decisions.at(-1)?.to, 2);
	const { decisions } = serve({
		...spike,
		delivered: (loads, nowMs) => (nowMs > 3 * MINUTE && nowMs < HOUR ? undefined : loads.at(-1)),
	});
	assert.ok((decisions.find(({ from, to }) => to < from)?.atMs ?? 0) >= HOUR + 5 * MINUTE);
});

test('a day takes few changes and half the instance hours of a fleet for its peak', (t) => {
	// The peak at noon has twenty times the load of the night.
	const rate = (atMs: number): number => 5 + 95 * Math.sin((Math.PI * atMs) / (24 * HOUR)) ** 4;
	const scaled = serve({ forMs: 24 * HOUR, rate });
	const peak = Math.max(...scaled.decisions.map(({ to }) => to));
	const fixed = serve({ forMs: 24 * HOUR, rate, instances: peak });
	const inHourFrom = (fromMs: number): number =>
		scaled.decisions.filter(({ atMs }) => atMs >= fromMs && atMs < fromMs + HOUR).length;
	const changes = Math.max(...scaled.decisions.map(({ atMs }) => inHourFrom(atMs)));
	const [p99, hours] = [scaled.p99Ms / fixed.p99Ms, scaled.instanceHours / fixed.instanceHours];
	t.diagnostic(JSON.stringify({ peak, changes, p99, hours }));
	assert.ok(peak <= 21, 'the peak needs 17 instances');
	assert.ok(changes <= 6 && p99 <= 1.5 && hours <= 0.5);
});
