import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Telemetry } from '../../telemetry/telemetry.ts';
import { ManualClock } from '../testing-manual-clock.ts';
import { admissionLimits } from './limits.ts';
import { OutcomeAdmission, type OutcomePlace } from './outcome-admission.ts';

const { outcomesFirst, checkMs } = admissionLimits;

function requestFrom(source: string) {
	return { name: 'orders@1/place', principal: undefined, source, timeoutMs: 10_000 };
}

/** An admission to which one address has sent `count` requests at once. `places` grows as they start. */
async function flooded(count: number) {
	const clock = new ManualClock();
	const telemetry = new Telemetry({ clock, logs: { write: () => {}, flush: async () => {} } });
	const limits = { admissionDelayMs: 1_000, callTimeoutMs: 10_000 };
	const admission = new OutcomeAdmission({ host: { clock }, telemetry, limits }, 'orders@1/place');
	const places: OutcomePlace[] = [];
	for (let n = 0; n < count; n++) {
		const entered = Promise.resolve(admission.enter(requestFrom('flood')));
		entered.then((place) => places.push(place)).catch(() => {});
	}
	const pass = (ms: number): Promise<void> => {
		clock.advance(ms);
		return setImmediate();
	};
	await pass(0);
	return { admission, places, clock, pass };
}

test('a flood starts slowly, and all of it starts by time alone if no outcome is late', async () => {
	const { places, clock, pass } = await flooded(500);
	await pass(700);
	assert.equal(places.length, outcomesFirst);
	await pass(50 + checkMs);
	assert.equal(places.length, 500);
	assert.equal(clock.timers, 0);
});

test('each outcome in time lets two further requests start', async () => {
	const { places, pass } = await flooded(500);
	for (const place of places.slice(0, 10)) place.leave(20);
	places[0]?.leave(20);
	await pass(0);
	assert.equal(places.length, outcomesFirst + 20);
});

test('under a cut limit, requests whose outcomes never come do not lock other clients out', async () => {
	const { admission, places, pass } = await flooded(64);
	for (const [n, place] of places.entries()) place.leave(n < 32 ? 50 : 1_800);
	const entered = Array.from({ length: 60 }, () => admission.enter(requestFrom('flood')));
	assert.ok(entered.at(-1) instanceof Promise, 'the limit was not cut');
	const other = admission.enter(requestFrom('calm'));
	await pass(1_000);
	assert.ok((await Promise.race([other, setImmediate()])) !== undefined);
});

test('behind slow outcomes, the flood is rejected on arrival, and another address is not', async () => {
	const { admission, places, pass } = await flooded(2_000);
	for (let n = 0; n < 12; n++) {
		assert.equal(admission.rejectionOf(requestFrom('flood')) !== undefined, n === 11, `at ${n}`);
		places[n]?.leave(5_000);
		await pass(100);
	}
	assert.equal(admission.rejectionOf(requestFrom('flood'))?.code, 'FLOTILLA_OVERLOADED');
	assert.equal(admission.rejectionOf(requestFrom('calm')), undefined);
});
