import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limits } from '../limits.ts';
import { readRequest } from '../otlp/read-request.ts';
import { Tables } from './tables.ts';
import { batchOf, from, metricOf, startMs, TestStore, times, traceIdOf } from './testing-store.ts';

test('a small request of any signal is rejected if its rows would be large', () => {
	const span = { traceId: traceIdOf(1), spanId: '1'.repeat(16) };
	for (const signal of ['traces', 'logs', 'metrics'] as const) {
		const read = (name: string, count: number) => () => {
			const part = {
				resource: { attributes: [{ key: 'service.name', value: { stringValue: name } }] },
				scopeSpans: [{ spans: times(count, () => span) }],
				scopeLogs: [{ logRecords: times(count, () => ({})) }],
				scopeMetrics: [{ metrics: [{ gauge: { dataPoints: times(count, () => ({})) } }] }],
			};
			const field = { traces: 'resourceSpans', logs: 'resourceLogs', metrics: 'resourceMetrics' };
			const body = Buffer.from(JSON.stringify({ [field[signal]]: [part, part] }));
			return readRequest({ signal, body, isJson: true });
		};
		// OpenTelemetry's collector sends batches of 8,192.
		assert.doesNotThrow(read('x'.repeat(limits.nameLength), 4_096));
		assert.throws(read('\u0001'.repeat(limits.nameLength), 4_096), /smaller batches/);
	}
});

test('a request rewrites a trace once, however many of its resources add to it', async (t) => {
	using kept = new TestStore();
	const { mock } = t.mock.method(Tables.prototype, 'run');
	kept.store.write(times(20, (id) => batchOf([{ trace: 1, id }], from(`p${id}`))));
	assert.equal(mock.calls.filter(({ arguments: [sql] }) => sql.includes('into traces')).length, 1);
	assert.equal((await kept.ask('trace', { traceId: traceIdOf(1) }))?.spanCount, 20);
});

test('only the last words of a long search may be beginnings', async () => {
	using kept = new TestStore();
	const rest = times(limits.searchPrefixes, (number) => `w${number}`).join(' ');
	const message = `declined ${rest}x`;
	kept.write([], {
		lines: [{ timeMs: startMs, level: 'info', service: 'a', message, fields: {} }],
	});
	assert.equal((await kept.ask('logs', { text: `declined ${rest}` })).rows.length, 1);
	assert.equal((await kept.ask('logs', { text: `decl ${rest}` })).rows.length, 0);
});

test('a histogram with an impossible count does not break the query for its metric', async () => {
	using kept = new TestStore();
	kept.write([], { metrics: [metricOf('size', 'histogram', [{ count: Number.MIN_VALUE }])] });
	assert.deepEqual((await kept.ask('metric', { name: 'size' })).rows, []);
});

test('a sender cannot fill results with warnings or services', async () => {
	using kept = new TestStore();
	const points = times(300, (reason) => ({ labels: { reason } }));
	kept.write([], {
		resource: { ...from('one').resource, 'flotilla.services': times(300, String).join() },
		metrics: [metricOf('flotilla.telemetry.dropped', 'counter', points)],
	});
	assert.equal((await kept.ask('status')).warnings.length, 20);
	assert.equal((await kept.ask('processes')).rows[0]?.services.length, limits.resultRows);
});

test('beyond the limit of all series, known ones and spans still count', async (t) => {
	t.mock.property(limits, 'series', 3);
	using kept = new TestStore();
	const metrics = times(5, (number) => metricOf(`m${number}`, 'gauge', [{}]));
	kept.write([], { metrics });
	kept.write([{ trace: 1 }], { metrics });
	assert.equal((await kept.ask('metrics')).rows.length, 3);
	assert.equal((await kept.ask('metric', { name: 'm1' })).rows[0]?.points[0]?.count, 2);
	assert.equal((await kept.ask('operations')).rows[0]?.calls, 1);
	assert.match((await kept.ask('status')).warnings.join(), /together have 3 series/);
});
