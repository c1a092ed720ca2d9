// Generates telemetry from the values that most often break JSON, SQLite or a schema.

import * as fc from 'fast-check';
import { limits } from '../../../packages/opentelemetry/src/limits.ts';

/** A string that a limit cuts in the middle of a surrogate pair. */
const cutInPair = (length: number): string => `${'x'.repeat(length - 1)}😀`;

export const text: fc.Arbitrary<string> = fc.oneof(
	fc.constantFrom('', 'a\0b', 'a\ud83d', '\udc00', '"\\', '\u001b[2J'),
	fc.constantFrom('__proto__', 'constructor', 'prototype', 'toString', 'toJSON', 'labels'),
	fc.constantFrom(cutInPair(limits.nameLength), cutInPair(limits.textLength)),
	fc.string({ unit: 'binary', maxLength: 4 }),
);

export const number: fc.Arbitrary<number> = fc.oneof(
	fc.constantFrom(Number.NaN, Infinity, -Infinity, -0, 0.5, 2 ** 63, 9e99, Number.MAX_VALUE),
	fc.double(),
	fc.nat(9),
);

/** The fields of a log line. */
export const fields: fc.Arbitrary<Record<string, unknown>> = fc
	.array(fc.tuple(text, fc.oneof(text, number, fc.anything({ withBigInt: true }))))
	.map(Object.fromEntries);

/** The attributes that the store interprets. */
const knownKey = fc.constantFrom(
	'service.name',
	'service.instance.id',
	'service.namespace',
	'service.version',
	'host.name',
	'flotilla.run.id',
	'flotilla.services',
	'flotilla.outcome',
	'peer.service',
	'error.type',
	'flotilla.slo.target',
	'flotilla.slo.latency_ms',
	'db.system',
	'reason',
);
const some = <T>(item: fc.Arbitrary<T>) => fc.array(item, { minLength: 1, maxLength: 3 });
const int64 = fc.constantFrom('0', '3', '-1', '9007199254740993', '-9223372036854775808');
const double = number.map(String);
const time = fc.constantFrom('0', '1', `${Date.now()}000000`, '9223372036854000000');
const idOf = (length: number) => fc.constantFrom(...'123456').map((digit) => digit.repeat(length));

const nested = (levels: number): object =>
	levels === 0 ? { stringValue: '\ud83d' } : { arrayValue: { values: [nested(levels - 1)] } };

const { value, attributes } = fc.letrec<{ value: object; attributes: object[] }>((tie) => ({
	value: fc.oneof(
		{ maxDepth: 2 },
		{ arbitrary: fc.record({ stringValue: text }), weight: 6 },
		fc.record({ doubleValue: double }),
		fc.record({ intValue: int64 }),
		fc.constantFrom({}, { boolValue: false }, { bytesValue: 'AA==' }, nested(25)),
		fc.record({ kvlistValue: fc.record({ values: tie('attributes') }) }),
	),
	attributes: fc.array(fc.record({ key: fc.oneof(text, knownKey), value: tie('value') }), {
		maxLength: 6,
	}),
}));

const span = fc.record({
	traceId: idOf(32),
	spanId: idOf(16),
	parentSpanId: fc.oneof(fc.constant(''), idOf(16)),
	name: text,
	kind: fc.integer({ min: -1, max: 6 }),
	startTimeUnixNano: time,
	endTimeUnixNano: time,
	attributes,
	events: some(fc.record({ name: fc.constant('exception'), attributes })),
	links: some(fc.record({ traceId: idOf(32), attributes })),
	status: fc.record({ code: fc.nat(2), message: text }),
});

const logRecord = fc.record({
	timeUnixNano: time,
	severityNumber: int64,
	body: value,
	traceId: idOf(32),
	attributes,
});

const point = fc.record({
	startTimeUnixNano: time,
	timeUnixNano: time,
	asDouble: double,
	sum: double,
	count: int64,
	attributes,
});

const metric = fc
	.record({
		name: fc.oneof(text, fc.constant('flotilla.telemetry.dropped')),
		unit: text,
		description: text,
		type: fc.constantFrom('gauge', 'sum', 'histogram', 'exponentialHistogram'),
		data: fc.record({
			dataPoints: some(point),
			aggregationTemporality: fc.nat(2),
			isMonotonic: fc.boolean(),
		}),
	})
	.map(({ type, data, ...head }) => ({ ...head, [type]: data }));

const resource = fc.tuple(text, attributes).map(([stringValue, others]) => ({
	attributes: [{ key: 'service.name', value: { stringValue } }, ...others],
}));

function requestOf<Signal extends string>(
	signal: Signal,
	[suffix, rowsField]: readonly [string, string],
	row: fc.Arbitrary<object>,
) {
	const scopes = some(fc.record({ [rowsField]: some(row) }));
	return some(fc.record({ resource, [`scope${suffix}`]: scopes })).map((parts) => ({
		signal,
		json: JSON.stringify({ [`resource${suffix}`]: parts }),
	}));
}

/** An OTLP request of any signal, as JSON. */
export const otlpRequest = fc.oneof(
	requestOf('traces', ['Spans', 'spans'], span),
	requestOf('logs', ['Logs', 'logRecords'], logRecord),
	requestOf('metrics', ['Metrics', 'metrics'], metric),
);
