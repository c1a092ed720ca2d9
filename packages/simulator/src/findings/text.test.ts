import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TraceEntry } from '../kernel/trace.ts';
import type { StoryStep } from '../story/story.ts';
import type { Finding } from './investigate.ts';
import { findingPage } from './page.ts';
import { sequenceOf } from './sequence-of.ts';
import { findingText } from './text.ts';
import { withShortIds } from './timeline.ts';

const ORDER = 'c2120256-0a89-4163-9667-30b6384a83c8';
const source = { place: 'shop/src/orders.ts:12', code: 'if (a < b) await t.run`…`' };
const common = { machine: 'orders-1', trace: 'A' };

const story: readonly StoryStep[] = [
	{ ...common, kind: 'start', atMs: 1, peer: 'client', text: 'orders@1/place {"note":"<script>"}' },
	{
		...common,
		kind: 'statement',
		atMs: 2,
		peer: 'db-orders',
		text: `select "${ORDER}"`,
		result: 'no rows',
		source,
	},
	{ ...common, kind: 'commit', atMs: 6, peer: 'db-orders', text: 'commit' },
];

function findingOf(
	steps: readonly StoryStep[],
	entries: readonly TraceEntry[] = [],
	faults = 1,
): Finding {
	const fault = {
		id: 'process.pause/nemesis#3',
		fault: 'process.pause',
		atMs: 4.5,
		text: 'orders-1 stalls',
	};
	return {
		seed: 7,
		failure: { kind: 'always', name: 'all agree', message: '3 !== 4', atMs: 99 },
		only: [fault.id],
		faults: Array.from({ length: faults }, (_, index) => ({
			...fault,
			atMs: fault.atMs + 10 * index,
		})),
		faultsBefore: 90,
		report: { stories: { 'always: all agree': steps }, entries },
	} as unknown as Finding;
}

test('the text says what was wrong, what it takes, and what happened, faults in their places', () => {
	assert.equal(
		findingText('shop', findingOf(story)),
		`shop: always: all agree
  3 !== 4
  seed 7, after 99 virtual ms

  It takes 1 fault (of 90 that struck):
        4.5 ms  process.pause: orders-1 stalls

  What happened:
        1.0 ms  A  orders-1                         ▶ orders@1/place {"note":"<script>"}
        2.0 ms  A  orders-1  shop/src/orders.ts:12    select "c2120256…83c8" → no rows
        4.5 ms     orders-1                         ⚡ process.pause: orders-1 stalls
        6.0 ms  A  orders-1                           commit`,
	);
});

test('of many faults, only those during the story are shown', () => {
	const text = findingText('shop', findingOf(story, [], 50));
	assert.match(text, /It was not shrunk below 50 faults/);
	assert.equal(text.match(/stalls/g)?.length, 1);
});

test('the faults that a scenario injects are not denied', () => {
	const crash = {
		atMs: 3,
		machine: 'world',
		kind: 'fault by hand',
		text: 'the process on orders-1 ends',
	};
	const text = findingText('shop', findingOf(story, [crash], 0));
	assert.match(text, /no fault besides those of the scenario.*⚡ the process on orders-1 ends/s);
});

test('if no handler has run, the text says once why a process did not start', () => {
	const failed = { machine: 'orders-1', kind: 'start failed', text: 'no such table' };
	const text = findingText(
		'shop',
		findingOf(
			[],
			[
				{ ...failed, atMs: 1 },
				{ ...failed, atMs: 2 },
			],
		),
	);
	assert.equal(text.match(/did not start: no such table/g)?.length, 1);
});

test('a long insert loses the names of its columns before its values', () => {
	const columns = Array.from({ length: 20 }, (_, index) => `column_${index}`).join(', ');
	const insert = { ...common, kind: 'statement', atMs: 1 } as const;
	const values = `("first", ${'0, '.repeat(18)}"last")`;
	const steps = [columns, 'a, b'].map((names) => ({
		...insert,
		text: `insert into rows (${names}) values ${values}`,
	}));
	const text = findingText('shop', findingOf(steps));
	assert.ok(text.includes(`insert into rows (…) values ${values}`), text);
	assert.ok(text.includes(`insert into rows (a, b) values ${values}`), text);
});

test('a narrow line keeps the values of an upsert, and the name of an event', () => {
	const [values, name] = [
		'values ("tenant-1", 4)',
		'the projection revenue on classes@1/cancelled',
	];
	const steps = [
		`insert into sums as s (tenant, credits) ${values} on conflict (tenant) do update set credits = s.credits + excluded.credits`,
		`${name} {"bookingId":"booking-1","sessionId":"session-1","member":"ada","price":2}`,
	].map((text) => ({ ...common, kind: 'statement', atMs: 1, text }) as const);
	const text = findingText('shop', findingOf(steps), 90);
	for (const kept of [values, name]) assert.ok(text.includes(kept), text);
});

test('the log does not repeat the failure of a handler that the story shows', () => {
	const failed = { ...common, kind: 'end', atMs: 7, text: 'orders@1/place fails' } as const;
	const logged = { atMs: 7, machine: 'orders-1', kind: 'log' };
	const entries = [
		{ ...logged, text: 'error call name=orders@1/place outcome=FAILED duration_ms=6 stack=…' },
		{ ...logged, text: 'warn the card was declined' },
	];
	const text = findingText('shop', findingOf([...story, failed], entries));
	assert.doesNotMatch(text, /outcome=/);
	assert.match(text, /the card was declined/);
});

test('a call that repeats an idempotency key says so', () => {
	const calls = ['a', 'b', 'a'].map((idempotencyKey, id) => ({
		id,
		operation: 'orders.place',
		idempotencyKey,
		startMs: id,
	}));
	const plain = findingOf(story);
	const report = { ...plain.report, script: { calls, slices: {} } };
	assert.match(
		findingText('shop', { ...plain, calls, report }),
		/0\.0 ms {2}orders\.place\n.*orders\.place\n.*orders\.place, with the key of the call at 0\.0 ms\n/,
	);
});

test('long ids are shortened to their beginnings and ends; words and numbers stay whole', () => {
	assert.equal(withShortIds(`${ORDER} 1234567 deadbeef`), 'c2120256…83c8 1234567 deadbeef');
});

test('a diagram has faults at their machines, and databases beside their services', () => {
	const { machines, steps } = sequenceOf(findingOf(story));
	assert.deepEqual(machines, ['client', 'orders-1', 'db-orders']);
	assert.deepEqual(
		steps.flatMap((step) => (step.kind === 'note' ? [step.over] : [])),
		[['orders-1'], []],
	);
});

test('the page has a column for each process, escapes what it shows, and loads nothing', () => {
	const page = findingPage('shop', findingOf(story));
	assert.match(page, /<th scope="col">orders-1<\/th>/);
	assert.match(page, /<summary>shop\/src\/orders.ts:12<\/summary>if \(a &#60; b\)/);
	assert.doesNotMatch(page, /<script|src=|href=|url\(/);
});

test('a value of any length, or one that would reverse the text, does not spoil a finding', () => {
	const finding = findingOf(story);
	const message = `first\u202e\uffff\ud800 ${'x'.repeat(50_000)} last\nsecond line`;
	const hostile = { ...finding, failure: { ...finding.failure, message } };
	for (const text of [findingText('shop', hostile), findingPage('shop', hostile)])
		assert.match(text, /first.{900,1000} last\n *second line/);
	assert.match(findingPage('shop', hostile), /first\ufffd{3} /);
});

test('a page cuts a step of any length', () => {
	const huge = story.map((step) => ({ ...step, text: 'x '.repeat(1e6), result: 'y '.repeat(1e6) }));
	assert.ok(findingPage('shop', findingOf(huge)).length < 100_000);
});
