import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Span } from '@flotilla/opentelemetry/queries';
import { causeOf, rowsOf, treeOf } from './span-tree.ts';

/** The parent of `ab` is `a`. */
function span(id: string, [startMs, endMs]: [number, number], changes: Partial<Span> = {}): Span {
	const usual = {
		kind: 'server',
		service: 's',
		instance: 'i',
		outcome: 'ok',
		failed: false,
	} as const;
	return {
		...usual,
		spanId: id,
		parentId: id.slice(0, -1),
		name: id,
		startMs,
		durationMs: endMs - startMs,
		attributes: {},
		...changes,
	};
}

const tree = (...spans: Span[]) => treeOf({ spans, logs: [] });
const paths = (...spans: Span[]) =>
	tree(...spans).map(({ critical }) => critical.map((part) => part.join('-')).join(' '));

test('the critical path leads through the slower of two parallel calls', () => {
	assert.deepEqual(
		paths(
			span('a', [0, 100]),
			span('ab', [10, 80]),
			span('abc', [20, 30]),
			span('ad', [10, 50]),
			span('ade', [20, 40]),
		),
		['0-10 80-100', '10-20 30-80', '20-30', '', ''],
	);
});

test('a child that outlasts its parent counts only until the parent gives up', () => {
	assert.deepEqual(paths(span('a', [0, 50]), span('ab', [10, 90])), ['0-10', '10-50']);
});

test('a delivery has its own path, and takes nothing from its emitter', () => {
	assert.deepEqual(paths(span('a', [0, 50]), span('ab', [10, 90], { kind: 'consumer' })), [
		'0-50',
		'10-90',
	]);
});

test('the cause is the deepest failure, else the span that took the time itself', () => {
	const cause = (failed: boolean) =>
		causeOf(
			tree(span('a', [0, 100], { failed }), span('ab', [1, 80]), span('ac', [80, 120], { failed })),
		)?.span.name;
	assert.deepEqual([cause(true), cause(false)], ['ac', 'ab']);
});

test('a collapsed span hides its descendants and no sibling', () => {
	const nodes = tree(...['a', 'ab', 'abc', 'abcd', 'ae', 'aef'].map((id) => span(id, [0, 1])));
	assert.deepEqual(
		rowsOf(nodes, new Set(['ab'])).map(({ node }) => node.span.name),
		['a', 'ab', 'ae', 'aef'],
	);
});

test('a trace may be 10,000 spans deep', () => {
	const spans = Array.from({ length: 10_000 }, (_, n) =>
		span(`${n}`, [n, 30_000 - n], { parentId: `${n - 1}` }),
	);
	assert.equal(causeOf(treeOf({ spans, logs: [] }))?.depth, 9_999);
});

test('a stream that waits for a job is not the cause', () => {
	const stream = span('ac', [5, 100], { attributes: { 'flotilla.stream': true } });
	assert.equal(
		causeOf(tree(span('a', [0, 100]), span('ab', [5, 90], { kind: 'consumer' }), stream))?.span
			.name,
		'ab',
	);
});

test('a log line stands between the children of its span, at its time', () => {
	const line = { id: 1, level: 'info', service: 's', instance: 'i', fields: {} } as const;
	const nodes = treeOf({
		spans: [span('a', [0, 9]), span('ab', [1, 2]), span('ac', [5, 6])],
		logs: [{ ...line, spanId: 'a', timeMs: 3, message: 'between' }],
	});
	assert.deepEqual(
		rowsOf(nodes, new Set()).map(({ node, log }) => log?.message ?? node.span.name),
		['a', 'ab', 'between', 'ac'],
	);
});
