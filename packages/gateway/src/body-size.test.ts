import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contract } from 'flotilla';
import { z } from 'zod';
import { largestBody } from './body-size.ts';
import { resolveGatewayLimits } from './limits.ts';

const limits = resolveGatewayLimits();

function largest(input: z.ZodType | undefined) {
	const Tested = contract('tested', { version: 1, queries: { ask: input ? { input } : {} } });
	const { bytes, entries, depth } = largestBody(
		Tested.operations.get('ask')?.input?.json,
		limits,
	).known;
	return { bytes: bytes.max, entries: entries.max, depth: depth.max };
}

test('an operation accepts what its schema can need, and little more', () => {
	const Name = z.object({ first: z.string().max(50), last: z.string().max(50).optional() });
	const { bytes, entries, depth } = largest(z.object({ names: z.array(Name).max(20) }));
	const name = { first: '😀'.repeat(25), last: '😀'.repeat(25) };
	const body = JSON.stringify({ names: Array(20).fill(name) }, undefined, '\t');
	const escaped = body.replaceAll('😀', '\\ud83d\\ude00');
	assert.ok(bytes > escaped.length && bytes < 4 * escaped.length, `${bytes}`);
	assert.deepEqual([entries, depth], [1 + 20 * 3 + 100, 3 + 4]);
	const none = largest(undefined);
	assert.deepEqual(none, { bytes: 4_096, entries: 100, depth: 4 });
});

test('where a schema has no bound, that of the gateway applies', () => {
	const { bodyBytes, jsonEntries, jsonDepth } = limits;
	const text = largest(z.object({ text: z.string() }));
	assert.deepEqual(text, { bytes: bodyBytes, entries: 101, depth: 5 });
	const list = largest(z.object({ list: z.array(z.int()) }));
	assert.deepEqual(list, { bytes: bodyBytes, entries: jsonEntries, depth: 6 });
	const record = largest(z.record(z.string(), z.int()));
	assert.deepEqual(record, { bytes: bodyBytes, entries: jsonEntries, depth: 5 });
	const Tree = z.object({
		value: z.int(),
		get inner() {
			return Tree.optional();
		},
	});
	for (const anything of [Tree, z.object({ any: z.json() }), z.object({ any: z.any() })]) {
		assert.deepEqual(largest(anything), {
			bytes: bodyBytes,
			entries: jsonEntries,
			depth: jsonDepth,
		});
	}
});

test('the largest branch counts, and all parts of an intersection', () => {
	const A = z.object({ kind: z.literal('a'), x: z.int() });
	const B = z.object({ kind: z.enum(['b', 'c']), y: z.array(z.boolean()).max(5) });
	const C = z.object({ z: z.string() });
	assert.equal(largest(z.discriminatedUnion('kind', [A, B])).entries, 2 + 5 + 100);
	assert.equal(largest(z.intersection(A, C)).entries, 2 + 1 + 100);
	assert.equal(largest(z.object({ a: z.nullable(A) })).entries, 1 + 2 + 100);
	assert.equal(largest(z.object({ pair: z.tuple([z.int(), A]) })).entries, 1 + 2 + 2 + 100);
});

test('a limit that is set applies to guests too, unless theirs is set', () => {
	for (const [limit, guestLimit, measure] of [
		['bodyBytes', 'guestBodyBytes', 'bytes'],
		['jsonEntries', 'guestJsonEntries', 'entries'],
	] as const) {
		const boundsWith = (given: object) => {
			const { guest, known } = largestBody({}, resolveGatewayLimits(given));
			return [guest[measure].max, known[measure].max];
		};
		assert.deepEqual(boundsWith({}), [limits[guestLimit], limits[limit]]);
		for (const value of [2_000, 2_000_000, 9_000_000]) {
			assert.deepEqual(boundsWith({ [limit]: value }), [value, value]);
			assert.deepEqual(boundsWith({ [guestLimit]: value }), [
				value,
				Math.max(value, limits[limit]),
			]);
			assert.deepEqual(boundsWith({ [limit]: value, [guestLimit]: 1_024 }), [1_024, value]);
		}
	}
});
