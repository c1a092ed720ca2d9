import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { arrange, type StoredSpan } from './clocks.ts';

const usual = { name: '', service: '', outcome: 'ok', failed: false, attributes: {} };

test('whatever the clocks and the parents say, each span is shown once, and not before its parent', async () => {
	const span = fc.record({
		parentId: fc.nat(12).map(String),
		instance: fc.constantFrom('a', 'b', 'c'),
		kind: fc.constantFrom('client', 'server', 'consumer'),
		startMs: fc.nat(10_000_000),
		durationMs: fc.nat(1_000),
	});
	await fc.assert(
		fc.property(fc.array(span), (given) => {
			const { spans } = arrange(given.map((one, id) => ({ ...usual, ...one, spanId: `${id}` })));
			assert.deepEqual(
				spans.map(({ spanId }) => Number(spanId)).sort((a, b) => a - b),
				[...given.keys()],
			);
			for (const [index, { parentId, startMs }] of spans.entries()) {
				const parent = spans.findIndex(({ spanId }) => spanId === parentId);
				assert.ok(parent < index && startMs >= (spans[parent]?.startMs ?? 0));
			}
		}),
	);
});

test('a delivery an hour later is no difference of clocks, unless it arrived before it happened', () => {
	const sent: StoredSpan = {
		...usual,
		spanId: '1',
		instance: 'a',
		kind: 'server',
		startMs: 0,
		durationMs: 1,
	};
	const late: StoredSpan = {
		...sent,
		spanId: '2',
		parentId: '1',
		instance: 'b',
		kind: 'consumer',
		startMs: 3_600_000,
	};
	assert.equal(arrange([sent, late]).clockSkewMs, 0);
	assert.equal(arrange([sent, { ...late, aheadMs: 3_599_000 }]).clockSkewMs, 3_599_000);
});
