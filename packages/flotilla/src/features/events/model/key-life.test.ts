import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { eventLimits } from '../limits.ts';
import { idleKey, type Key, type KeyEvent, type KeyState, type KeyStep, next } from './key-life.ts';
import { keyOfRow, rowOfKey } from './parked-key.ts';

const threw = (delayMs: number | undefined): KeyEvent => ({ type: 'threw', error: 'no', delayMs });

const events = {
	arrived: { type: 'arrived' },
	'delivered, more in memory': { type: 'delivered', rest: 'inMemory' },
	'delivered, more in the log': { type: 'delivered', rest: 'inLog' },
	'delivered the last': { type: 'delivered', rest: 'none' },
	unavailable: { type: 'unavailable' },
	'threw, short delay': threw(eventLimits.cursorSaveIntervalMs - 1),
	'threw, long delay': threw(eventLimits.cursorSaveIntervalMs),
	'threw for good': threw(undefined),
	due: { type: 'due' },
	'read some': { type: 'read', hasFound: true },
	'read nothing': { type: 'read', hasFound: false },
} satisfies Record<string, KeyEvent>;

type Outcome = `${KeyState} ${KeyStep['action']}`;

const table: Record<KeyState, Partial<Record<string, Outcome>>> = {
	idle: { arrived: 'delivering deliver' },
	delivering: {
		'delivered, more in memory': 'delivering deliver',
		'delivered, more in the log': 'backlogged park',
		'delivered the last': 'idle forget',
		unavailable: 'delivering awaitRecovery',
		'threw, short delay': 'delivering retry',
		'threw, long delay': 'retrying park',
		'threw for good': 'failed park',
	},
	backlogged: { due: 'catchingUp read' },
	retrying: { due: 'catchingUp read' },
	failed: {},
	catchingUp: {
		'read some': 'catchingUp deliver',
		'read nothing': 'idle release',
		'delivered, more in memory': 'catchingUp deliver',
		'delivered, more in the log': 'catchingUp read',
		'delivered the last': 'catchingUp read',
		unavailable: 'catchingUp awaitRecovery',
		'threw, short delay': 'retrying park',
		'threw, long delay': 'retrying park',
		'threw for good': 'failed park',
	},
};

test('a key makes the transitions of the table, and no others', () => {
	for (const [state, row] of Object.entries(table)) {
		for (const [name, event] of Object.entries(events)) {
			const step = () => next({ ...idleKey, state: state as KeyState }, event);
			if (row[name] === undefined) assert.throws(step, TypeError, `${state}: ${name}`);
			else assert.equal(`${step().state} ${step().action}`, row[name], `${state}: ${name}`);
		}
	}
});

test('a key is parked after a few failures in a row, however short their delays', () => {
	let key = next(idleKey, events.arrived);
	while (key.state === 'delivering') key = next(key, threw(0));
	assert.deepEqual([key.state, key.attempts], ['retrying', eventLimits.attemptsBeforeParking]);
});

/** The events with which the runner may follow each action. */
function eventsAfter(step: KeyStep): readonly KeyEvent[] {
	const types: Record<KeyStep['action'], readonly KeyEvent['type'][]> = {
		deliver: ['delivered', 'unavailable', 'threw'],
		retry: ['delivered', 'unavailable', 'threw'],
		awaitRecovery: ['delivered', 'unavailable', 'threw'],
		read: ['read'],
		park: step.state === 'failed' ? [] : ['due'],
		release: ['arrived'],
		forget: ['arrived'],
	};
	const all = [...Object.values(events), threw(0), threw(1), threw(2)];
	return all.filter(({ type }) => types[step.action].includes(type));
}

test('in any history, a key keeps its row until it has caught up, counts its failures, and reports each once', async () => {
	const reached = new Set<KeyState>();
	const history = fc.property(fc.array(fc.nat(), { maxLength: 80, size: 'max' }), (choices) => {
		let step = next(idleKey, events.arrived);
		let [hasRow, failures, hasTried, isKnownToRetry] = [false, 0, false, false];
		for (const choice of choices) {
			const possible = eventsAfter(step);
			const event = possible[choice % possible.length];
			if (event === undefined) return;
			let before: Key = step;
			if (step.action === 'park') {
				before = keyOfRow(rowOfKey(step, { key: 'k', position: 1, nowMs: 1_000 }));
				assert.deepEqual(before, {
					state: step.state,
					attempts: step.attempts,
					isRetry: step.isRetry,
				});
			}
			step = next(before, event);
			reached.add(step.state);

			if (event.type === 'threw') failures++;
			if (event.type === 'threw' || event.type === 'unavailable') hasTried = true;
			if (event.type === 'delivered' || step.state === 'idle')
				[failures, hasTried, isKnownToRetry] = [0, false, false];
			assert.deepEqual([step.attempts, step.isRetry], [failures, hasTried]);

			if (step.action === 'release') assert.ok(hasRow && event.type === 'read' && !event.hasFound);
			if (step.action === 'park' || step.action === 'release') hasRow = step.action === 'park';
			assert.equal(hasRow, step.state !== 'idle' && step.state !== 'delivering');
			if (!hasRow) assert.ok(failures < eventLimits.attemptsBeforeParking);

			if (step.action !== 'park') continue;
			assert.equal(
				step.isReported,
				step.state === 'failed' || (step.state === 'retrying' && !isKnownToRetry),
			);
			isKnownToRetry = step.state === 'retrying';
		}
	});
	await fc.assert(history, { seed: 87, numRuns: 500 });
	assert.deepEqual(reached, new Set(Object.keys(table)));
});
