import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { SqlSession } from '../../host/database.ts';
import { WaitingLine } from './waiting-line.ts';

const session = {} as SqlSession;
const late = new Error('It has waited too long.');

/** A transaction that the test drives from one state to the next. */
function enter(line: WaitingLine, deadlineMs: number) {
	const end = Promise.withResolvers<void>();
	const one = { state: 'waiting', begin: () => {}, lose: () => {}, commit: end.resolve };
	const rejection = (): Error => {
		assert.equal(one.state, 'waiting');
		one.state = 'rejected';
		return late;
	};
	const work = async () => {
		one.state = 'running';
	};
	const transact = (inPlace: (t: SqlSession) => Promise<void>, waitsAgain?: () => void) => {
		one.begin = () => void inPlace(session);
		one.lose = () => {
			one.state = 'waiting';
			waitsAgain?.();
		};
		return end.promise;
	};
	line.run(work, { deadlineMs, rejection }, transact).catch((error) => assert.equal(error, late));
	return one;
}

const step = fc.record({
	action: fc.constantFrom('enter', 'enter', 'advance', 'advance', 'advance', 'lose'),
	index: fc.nat(),
	afterMs: fc.oneof(fc.nat(2), fc.nat(30)),
	limitMs: fc.integer({ min: 1, max: 30 }),
});

test('a limit counts from the first commit of another transaction, wherever its own one is then', async () => {
	const seen = { rejected: 0, spared: 0 };
	const steps = fc.array(step, { minLength: 20, maxLength: 60 });
	const property = fc.asyncProperty(steps, async (planned) => {
		let nowMs = 0;
		const line = new WaitingLine({ monotonicMs: () => nowMs });
		let open: { one: ReturnType<typeof enter>; cameMs: number; limitMs: number; dueMs: number }[] =
			[];
		for (const { action, index, afterMs, limitMs } of planned) {
			nowMs += afterMs;
			const chosen = open[index % open.length]?.one;
			if (action === 'enter' || chosen === undefined) {
				open.push({ one: enter(line, nowMs + limitMs), cameMs: nowMs, limitMs, dueMs: Infinity });
				continue;
			}
			if (action === 'lose') {
				if (chosen.state === 'running') chosen.lose();
				continue;
			}
			const waiting = open.filter(({ one }) => one !== chosen && one.state === 'waiting');
			if (chosen.state === 'waiting') chosen.begin();
			else {
				chosen.state = 'committed';
				await chosen.commit();
				for (const other of open) other.dueMs = Math.min(other.dueMs, nowMs + other.limitMs);
			}
			for (const { one, cameMs, limitMs, dueMs } of waiting) {
				assert.equal(one.state, nowMs >= dueMs ? 'rejected' : 'waiting');
				if (nowMs >= cameMs + limitMs) seen[nowMs >= dueMs ? 'rejected' : 'spared']++;
			}
			open = open.filter(({ one }) => one.state === 'waiting' || one.state === 'running');
		}
	});
	await fc.assert(property, { seed: 1, numRuns: 300 });
	assert.ok(seen.rejected > 100 && seen.spared > 100, JSON.stringify(seen));
});
