import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { keyOf, layOut, pathOf, type ServiceMap, stripsOf } from './layout.ts';

const stats = { calls: 1, failed: 0, perSecond: 1, meanMs: 1, p50Ms: 1, p95Ms: 1, p99Ms: 1 };
// External processes choose their own names.
const names = ['a', 'b', 'c', 'constructor', '__proto__'];
const name = fc.constantFrom(...names);
const edge = fc
	.record({ from: name, to: name, kind: fc.constantFrom('call', 'message', 'database') })
	.map((one) => ({ ...stats, ...one }));
const nodes: ServiceMap['nodes'] = names.map((one) => ({
	...stats,
	name: one,
	kind: 'service',
	instances: 1,
}));

test('every edge of every map is a line or a strip, whatever the order of the result', async () => {
	await fc.assert(
		fc.property(fc.uniqueArray(edge, { selector: keyOf, maxLength: 20, size: 'max' }), (edges) => {
			const map = { nodes, edges };
			const layout = layOut(map);
			const reversed = layOut({ nodes: nodes.toReversed(), edges: edges.toReversed() });
			for (const one of edges) {
				assert.ok(layout.nodes.has(one.from));
				if (stripsOf(one.from, map).includes(one)) continue;
				assert.match(pathOf(one, layout), /^M[-\d.,C e]+$/);
				assert.equal(pathOf(one, layout), pathOf(one, reversed));
			}
		}),
		{ numRuns: 50 },
	);
});

test('services without calls stand side by side', () => {
	const { width, height } = layOut({ nodes, edges: [] });
	assert.ok(width > height);
});
