import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Context } from '../context/context.ts';
import { runInContext } from '../context/current.ts';
import { TraceContext } from '../context/trace-context.ts';
import type { LogLevel, LogRecord } from '../host/logs.ts';
import { nodeRandom } from '../node/random.ts';
import { SpanRing } from './spans.ts';
import { Telemetry } from './telemetry.ts';

const random = nodeRandom(1);

function world(logLevel?: LogLevel) {
	const records: LogRecord[] = [];
	const time = { nowMs: 100 };
	const clock = { wallMs: () => 1_000 + time.nowMs, monotonicMs: () => time.nowMs } as never;
	const logs = { write: (record: LogRecord) => records.push(record), flush: async () => {} };
	const telemetry = new Telemetry({ clock, logs, spanCapacity: 3, ...(logLevel && { logLevel }) });
	return { telemetry, records, time };
}

const definition = {
	name: 'a thing',
	kind: 'internal',
	metric: 'thing.duration',
	help: 'Things.',
	labels: { where: 'here' },
	message: 'thing',
} as const;

const shapeNamed = (name: string) =>
	({ name, kind: 'server', outcome: 'ok', attributes: {} }) as const;

test('records below the level are dropped', () => {
	const levels = ['debug', 'info', 'warn', 'error'] as const;
	for (const [index, level] of levels.entries()) {
		const { telemetry, records } = world(level);
		for (const one of levels) telemetry.log(one, 'x');
		assert.deepEqual(
			records.map((record) => record.level),
			levels.slice(index),
		);
		assert.deepEqual(
			levels.filter((one) => telemetry.logs(one)),
			levels.slice(index),
		);
	}
	assert.deepEqual(
		[world().telemetry.logs('info'), world().telemetry.logs('debug')],
		[true, false],
	);
});

test('a log line carries the trace that is given, or the one that is running, and no other', () => {
	const { telemetry, records } = world();
	const [given, running] = [TraceContext.root(random), TraceContext.root(random)];
	telemetry.log('info', 'none', { trace_id_of: 'mine' });
	runInContext(
		{ trace: running } as Context,
		() => {
			telemetry.log('info', 'running', { trace_id: 'forged', span_id: 'forged' });
			telemetry.log('info', 'given', {}, given);
		},
		undefined,
		undefined,
	);
	const ids = ({ traceId, spanId }: TraceContext) => ({ trace_id: traceId, span_id: spanId });
	assert.deepEqual(
		records.map(({ fields }) => fields),
		[{ trace_id_of: 'mine' }, ids(running), ids(given)],
	);
	assert.equal(records[0]?.timeMs, 1_100);
});

test('an activity leaves a span, a duration by outcome, and a line with both ids', () => {
	const { telemetry, records, time } = world();
	const activity = telemetry.activity(definition);
	const trace = TraceContext.root(random);
	time.nowMs = 112.3456;
	activity.ended(trace, 100, 'ok');
	activity.ended(trace, 100, 'broken', { extra: 1 });
	activity.ended(trace, 100, 'broken', {}, 'debug');
	const [ok] = telemetry.spans.list();
	assert.deepEqual(
		[ok?.name, ok?.kind, ok?.trace.traceparent, ok?.outcome, ok?.endMs],
		['a thing', 'internal', trace.traceparent, 'ok', 112.3456],
	);
	assert.deepEqual(
		records.map(({ level, message, fields }) => [level, message, fields.outcome, fields.extra]),
		[
			['info', 'thing', 'ok', undefined],
			['warn', 'thing', 'broken', 1],
		],
	);
	assert.equal(records[0]?.fields.duration_ms, 12.346);
	assert.equal(records[1]?.fields.trace_id, trace.traceId);
	const text = telemetry.metrics.prometheusText();
	assert.match(text, /thing_duration_seconds_count\{where="here",outcome="ok"\} 1\n/);
	assert.match(text, /thing_duration_seconds_count\{where="here",outcome="broken"\} 2\n/);
});

test('an activity that goes well at its own level is logged at that', () => {
	const { telemetry, records } = world();
	telemetry.activity({ ...definition, level: 'debug' }).ended(TraceContext.root(random), 100, 'ok');
	assert.deepEqual(records, []);
	assert.equal(telemetry.spans.list().length, 1);
});

test('the newest spans are kept, oldest first', () => {
	const trace = TraceContext.root(random);
	for (const [capacity, added] of [
		[1, 3],
		[3, 0],
		[3, 2],
		[3, 3],
		[3, 4],
		[3, 100],
	] as const) {
		const ring = new SpanRing(capacity);
		for (let n = 0; n < added; n++) {
			ring.add(shapeNamed(`${n}`), trace, n, 0);
		}
		const wanted = Array.from({ length: added }, (_, n) => `${n}`).slice(-capacity);
		assert.deepEqual(
			ring.list().map(({ name }) => name),
			wanted,
		);
	}
});

test('the ring keeps its spans while it grows to its capacity', () => {
	const ring = new SpanRing(300);
	const added: [string, number][] = [];
	for (let endMs = 1; endMs <= 310; endMs++) {
		const trace = TraceContext.root(random);
		ring.add(shapeNamed('x'), trace, endMs, 0);
		added.push([trace.traceparent, endMs]);
		const kept = ring.list().map((span) => [span.trace.traceparent, span.endMs]);
		assert.deepEqual(kept, added.slice(-300));
	}
});

test('a span keeps its place in the trace', () => {
	const ring = new SpanRing(4);
	const root = TraceContext.root(random);
	const far = TraceContext.parse(
		`00-${'f'.repeat(32)}-${'e'.repeat(16)}-00`,
		'v=1',
	) as TraceContext;
	const traces = [root, root.child(random), far, far.child(random)];
	for (const trace of traces) {
		ring.add(shapeNamed('x'), trace, 2, 1);
	}
	const describe = ({ traceparent, parentSpanId, sampled, state }: TraceContext) => [
		[traceparent, parentSpanId],
		[sampled, state],
	];
	assert.deepEqual(
		ring.list().map(({ trace }) => describe(trace)),
		traces.map(describe),
	);
});

test('a cursor gets each span once, or counts it as overwritten', () => {
	const ring = new SpanRing(5);
	let cursor = 0;
	for (const count of [0, 3, 4, 5, 0, 13, 1]) {
		const numbers = Array.from({ length: count }, (_, index) => cursor + index);
		const traces = numbers.map(() => TraceContext.root(random));
		for (const [at, trace] of traces.entries())
			ring.add(shapeNamed(`${cursor + at}`), trace, cursor + at, 7);
		const taken = ring.since(cursor);
		assert.deepEqual(
			taken.shapes.map(({ name }) => Number(name)),
			numbers.slice(-5),
		);
		assert.deepEqual(
			[...taken.times],
			numbers.slice(-5).flatMap((number) => [number, 7]),
		);
		assert.deepEqual(
			taken.shapes.map((_, at) => TraceContext.read(taken.ids, at * 9, undefined).traceparent),
			traces.slice(-5).map(({ traceparent }) => traceparent),
		);
		assert.equal(taken.overwritten, Math.max(0, count - 5));
		cursor = taken.cursor;
	}
});

test('a span has at most 8 attributes, with the beginning of its error', () => {
	const { telemetry } = world();
	const attributes = { a: 1, b: 2, c: 3, d: 4, e: 5, f: 6 };
	const activity = telemetry.activity({ ...definition, attributes });
	activity.ended(TraceContext.root(random), 100, 'broken', { error: 'x'.repeat(9_000) });
	assert.deepEqual(telemetry.spans.list()[0]?.attributes, {
		where: 'here',
		...attributes,
		'error.message': 'x'.repeat(512),
	});
	assert.throws(
		() => telemetry.activity({ ...definition, attributes: { ...attributes, g: 7 } }),
		/more than 8/,
	);
});

test('the line of an outgoing call names the calling service', () => {
	const { telemetry, records } = world();
	const activity = telemetry.activity({ ...definition, kind: 'client', service: 'orders' });
	activity.ended(TraceContext.root(random), 100, 'FLOTILLA_UNAVAILABLE');
	assert.equal(records[0]?.fields.service, 'orders');
});
