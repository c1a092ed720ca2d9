import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { limits } from '../limits.ts';
import { type QueryName, queries } from '../queries.ts';
import { batchOf, metricOf, startMs, TestStore, times, traceIdOf } from '../store/testing-store.ts';
import { encode } from './codec.ts';
import type { Message } from './messages.ts';
import { readRequest } from './read-request.ts';
import { writeRequests } from './write-requests.ts';

const attributes = { text: 'Grüße', empty: '', whole: -7, part: 0.5, no: false };
const line = {
	timeMs: startMs,
	level: 'warn',
	service: 'orders',
	message: 'late',
	fields: attributes,
	traceId: traceIdOf(1),
} as const;
const batch = batchOf(
	[
		{ trace: 1, peer: 'gateway', outcome: 'soldOut', attributes, durationMs: 4 },
		{ trace: 1, id: 0xffff_ffff_ff, parent: 1, kind: 'internal', failed: true, durationMs: 4 },
	],
	{
		lines: [line],
		metrics: [
			metricOf('a', 'counter', [{ labels: attributes }]),
			metricOf('b', 'gauge', [{ sum: -1.5 }]),
		],
	},
);

test('a batch is the same after OTLP', () => {
	const [traces, logs, metrics] = writeRequests(batch).flatMap(readRequest);
	assert.deepEqual({ ...traces, lines: logs?.lines, metrics: metrics?.metrics }, batch);
});

test('each service is a resource, and a large batch becomes requests that a collector takes', () => {
	const lines = times(1_200, (number) => ({
		...line,
		service: `s${number % 4}`,
		message: 'x'.repeat(4_000),
	}));
	const requests = writeRequests(batchOf([], { lines }));
	assert.ok(requests.every(({ body }) => body.length <= limits.packedBytes));
	const batches = requests.flatMap(readRequest);
	assert.equal(batches.flatMap((one) => one.lines).length, 1_200);
	assert.equal(new Set(batches.map(({ resource }) => resource['service.name'])).size, 4);
});

test('a damaged request is rejected, or kept so that every query still works', async () => {
	using kept = new TestStore();
	const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 });
	await fc.assert(
		fc.property(
			fc.constantFrom(...writeRequests(batch)),
			changes,
			async ({ signal, body: whole }, bytes) => {
				const body = whole.slice();
				for (const [at, byte] of bytes) body[at % body.length] = byte;
				kept.store.write(await Promise.try(readRequest, { signal, body }).catch(() => []));
			},
		),
		{ numRuns: 600 },
	);
	for (const name of Object.keys(queries))
		await kept.ask(name as QueryName, { name: 'a', traceId: traceIdOf(1) } as never);
	assert.deepEqual(kept.warnings, []);
});

test('a request with wrong types, too many messages or too many levels is rejected', () => {
	const json = (text: string) => () =>
		readRequest({ signal: 'traces', body: Buffer.from(text), isJson: true });
	const span = (text: string) => json(`{"resourceSpans":[{"scopeSpans":[{"spans":[${text}]}]}]}`);
	assert.throws(json('null'), /must be an object/);
	assert.throws(span('{"name":7}'), /Span.name has the wrong type/);
	assert.throws(span('{"traceId":"00"}'), /16 bytes/);
	assert.throws(span('{},'.repeat(limits.bodyMessages)), /500000 messages/);
	const empties = Buffer.alloc(2 * limits.bodyMessages, '0a00', 'hex');
	assert.throws(() => readRequest({ signal: 'logs', body: empties }), /500000 messages/);
	const deep = times(40, Number).reduce<Message<'AnyValue'>>(
		(inner) => ({ arrayValue: { values: [inner] } }),
		{},
	);
	const body = encode('logs', {
		resourceLogs: [{ scopeLogs: [{ logRecords: [{ body: deep }] }] }],
	});
	assert.throws(() => readRequest({ signal: 'logs', body }), /64 levels/);
});
