import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { hostLimits } from '../../host/limits.ts';
import { type Place, Standstill } from './standstill.ts';

/** A line behind a prepared transaction. `events` says which transactions have begun, and which were rejected. */
function stoppedLine() {
	const clock = new ManualClock();
	const events: string[] = [];
	let prepared: string | undefined = 'earlier';
	const findPrepared = () => prepared;
	const standstill = new Standstill({ database: 'test', clock, findPrepared, shared: undefined });
	assert.ok(standstill.holds);
	const join = (name: string, limitMs: number): Place =>
		standstill.join({
			prepares: true,
			begin: () => events.push(`${name} begins`),
			reject: (error) => events.push((error as Error).message),
			limit: {
				deadlineMs: clock.monotonicMs() + limitMs,
				rejection: () => new Error(`${name} is rejected`),
			},
		});
	const decide = (): void => {
		prepared = undefined;
		standstill.changed();
	};
	return { clock, events, join, decide };
}

test('a transaction that is behind others at its limit is rejected, and the next one moves up', () => {
	const { clock, events, join, decide } = stoppedLine();
	const first = join('first', 1_000);
	join('hasty', 100);
	const patient = join('patient', Infinity);
	clock.advance(100);
	decide();
	first.leave();
	patient.leave();
	assert.deepEqual(events, ['first begins', 'hasty is rejected', 'patient begins']);
	assert.equal(clock.timers, 0);
});

test('the first transaction keeps its place after its limit', () => {
	const { clock, events, join, decide } = stoppedLine();
	join('first', 100);
	clock.advance(200);
	decide();
	assert.deepEqual(events, ['first begins']);
});

test('late transactions are also rejected while those before them fail without being prepared', () => {
	const { clock, events, join, decide } = stoppedLine();
	const first = join('first', 100);
	join('second', 100);
	join('third', 100);
	decide();
	clock.advance(100);
	first.leave();
	assert.deepEqual(events, ['first begins', 'second begins', 'third is rejected']);
});

test('in a line that stalls, all transactions fail with an error that names the coordinator', () => {
	const { clock, events, join } = stoppedLine();
	for (const name of ['first', 'second', 'third']) join(name, 100);
	clock.advance(hostLimits.preparedWaitMs);
	assert.equal(events.filter((one) => one.includes('waits for its coordinator')).length, 3);
});
