/**
 * The queries that a telemetry store supports, as schemas for contracts. Times are milliseconds since 1970.
 *
 * @module
 */

import { z } from 'zod';
import { limits } from './limits.ts';

const name = z.string().max(limits.nameLength);
const traceId = z.string().regex(/^[0-9a-f]{32}$/);
const timeMs = z.number().min(0).max(8.64e15);
const attributes = z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]));
const kind = z.enum(['server', 'client', 'internal', 'producer', 'consumer']);
const level = z.enum(['debug', 'info', 'warn', 'error']);

const range = {
	fromMs: timeMs
		.optional()
		.describe('Default: no bound for lists and for a run, else 15 minutes before the end.'),
	toMs: timeMs.optional().describe('Default: now.'),
};
const page = {
	limit: z
		.int()
		.min(1)
		.max(limits.resultRows)
		.optional()
		.describe('The maximum number of rows. Default: 200.'),
	cursor: z
		.string()
		.regex(/^\d{1,16}(?::\d{1,16})?$/)
		.optional()
		.describe('`next` of the previous result.'),
};
const pageOf = <Row extends z.ZodType>(row: Row) =>
	z.object({
		rows: z.array(row),
		next: z
			.string()
			.optional()
			.describe('The cursor of further rows. A search that ran out of time has one too.'),
	});

/** Rate, errors and duration of all spans, kept or not. Percentiles are within 5 %. */
export const CallStats = z.object({
	calls: z.number(),
	failed: z.number(),
	perSecond: z.number(),
	meanMs: z.number(),
	p50Ms: z.number(),
	p95Ms: z.number(),
	p99Ms: z.number(),
});
export type CallStats = z.infer<typeof CallStats>;

/** A finished operation of a trace. */
export const Span = z.object({
	spanId: z.string(),
	parentId: z.string().optional(),
	name: z.string().describe('`orders@1/place`, `POST /v1/orders`'),
	kind: kind.describe('Deliveries and jobs are `consumer`.'),
	service: z.string(),
	peer: z.string().optional().describe('The caller of a server or consumer, else the callee.'),
	instance: z.string().describe('The process.'),
	startMs: z.number(),
	durationMs: z.number(),
	outcome: z.string().describe('`ok`, or the code of an error.'),
	failed: z.boolean().describe('False after a rejection, such as a declared error or a 404.'),
	attributes,
});
export type Span = z.infer<typeof Span>;

/** A line of a log. */
export const LogLine = z.object({
	id: z.int().describe('Grows in the order of arrival.'),
	timeMs: z.number(),
	level,
	service: z.string(),
	instance: z.string(),
	message: z.string(),
	traceId: z.string().optional(),
	spanId: z.string().optional(),
	fields: attributes,
});
export type LogLine = z.infer<typeof LogLine>;

/** A trace in a list. Name, service and duration are those of its root. */
export const TraceSummary = z.object({
	traceId: z.string(),
	name: z.string(),
	service: z.string(),
	startMs: z.number(),
	durationMs: z.number(),
	spanCount: z.int(),
	services: z.array(z.string()),
	failed: z.boolean().describe('Whether any span failed.'),
	outcome: z
		.string()
		.describe('That of the first span that failed, else of a rejected root or step of a saga.'),
});
export type TraceSummary = z.infer<typeof TraceSummary>;

/** A whole trace. */
export const Trace = TraceSummary.extend({
	spans: z
		.array(Span)
		.describe('Depth first, siblings by start. No span starts before its parent.'),
	logs: z.array(LogLine).describe('The first 200, moved in time with their spans.'),
	droppedSpans: z.int().describe('Spans beyond the limit of a trace.'),
	clockSkewMs: z.number().describe('The largest correction of a clock; 0 when the clocks agree.'),
});
export type Trace = z.infer<typeof Trace>;

/** A deploy or a fault, which charts show and alerts name. */
export const Mark = z.object({
	id: name.describe('A mark replaces an earlier one with the same id.'),
	kind: z.enum(['deploy', 'fault']),
	text: name,
	fromMs: timeMs,
	toMs: timeMs,
});
export type Mark = z.infer<typeof Mark>;

/** A mark to record. */
export type NewMark = Mark & {
	/** The services that a fault hits. Only an alert whose bad calls touch one of them names it. Default: all. */
	readonly services?: readonly string[];
};

/** The promise of an operation: this share of its calls succeeds within this time. */
export const Slo = z.object({
	service: z.string(),
	operation: z.string(),
	latencyMs: z.number(),
	target: z.number(),
});
export type Slo = z.infer<typeof Slo>;

/** A time in which an operation missed its SLO. */
export const Alert = Slo.extend({
	id: z.int(),
	sinceMs: z.number(),
	untilMs: z.number().optional().describe('Absent while it lasts.'),
	reached: z.number().describe('The share of good calls from its start to its end, or until now.'),
	calls: z.number().optional().describe('In that time. Absent in alerts of earlier versions.'),
	badCalls: z.number().optional().describe('Those of them that failed or were late.'),
	follows: Mark.optional().describe('Absent unless one fits the start and the bad calls.'),
	traceId: z.string().optional().describe('A call that missed it.'),
	text: z.string().describe('All of it in words.'),
});
export type Alert = z.infer<typeof Alert>;

const operation = {
	service: name.optional(),
	operation: name.optional().describe('The name of a span.'),
};
const run = name.optional().describe('The id of a run.');

/** Input and output of each query. Lists have the newest or busiest row first. */
export const queries = {
	/** Services, external processes and databases, and the calls between them. */
	map: {
		input: z.object(range),
		output: z.object({
			nodes: z.array(
				CallStats.extend({
					name: z.string(),
					kind: z.enum(['service', 'gateway', 'external', 'database']),
					instances: z.int(),
				}),
			),
			edges: z.array(
				CallStats.extend({
					from: z.string(),
					to: z.string(),
					kind: z.enum(['call', 'message', 'database']),
				}),
			),
		}),
	},
	/** Kept traces with a span that meets all conditions. */
	traces: {
		input: z.object({
			...range,
			...page,
			...operation,
			from: name.optional().describe('With `to`: an edge of the map.'),
			to: name.optional(),
			failed: z.boolean().optional().describe('False: traces in which nothing failed.'),
			outcome: name.optional(),
			minMs: z.number().min(0).optional().describe('The least duration.'),
			traceId: z
				.string()
				.regex(/^[0-9a-f]{1,32}$/)
				.optional()
				.describe('An id, or its beginning.'),
		}),
		output: pageOf(TraceSummary),
	},
	/** One trace; `null` if it is not kept. */
	trace: { input: z.object({ traceId }), output: Trace.nullable() },
	/** Log lines, the last to arrive first. */
	logs: {
		input: z.object({
			...range,
			...page,
			text: name.optional().describe('Words, or their beginnings, in the message or the fields.'),
			level: level.optional().describe('The lowest level.'),
			service: name.optional(),
			traceId: traceId.optional(),
			afterId: z.int().min(0).optional().describe('Only lines that arrived after this one.'),
		}),
		output: pageOf(LogLine),
	},
	/** Routes, operations and subscribers with their metrics, as their callers saw them. */
	operations: {
		input: z.object({ ...range, ...page, ...operation, run }),
		output: pageOf(
			CallStats.extend({
				service: z.string(),
				operation: z.string(),
				kind,
			}),
		),
	},
	/**
	 * The combined metrics of the matching operations, in at most 200 steps. Steps without calls are absent. Without a
	 * service and an operation, each request counts once: at the gateway, or without one where its trace begins.
	 */
	history: {
		input: z.object({ ...range, ...operation, run }),
		output: z.object({
			stepMs: z.number(),
			points: z.array(CallStats.extend({ timeMs: z.number() })),
			total: CallStats.describe('All steps together.'),
			failing: z
				.array(
					z.object({
						service: z.string(),
						points: z.array(
							z.object({ timeMs: z.number(), calls: z.number(), failed: z.number() }),
						),
					}),
				)
				.describe('Beside the requests: the five services with the most failed calls.'),
		}),
	},
	/** All metrics by name. */
	metrics: {
		input: z.object(page),
		output: pageOf(
			z.object({
				name: z.string(),
				kind: z.enum(['counter', 'gauge', 'histogram']),
				unit: z.string(),
				help: z.string(),
				flooded: z.boolean().describe('Whether further label values are counted as `other`.'),
			}),
		),
	},
	/** The series of a metric in each process: means of a gauge or a histogram, a counter per second. */
	metric: {
		input: z.object({ ...range, ...page, name, instance: name.optional() }),
		output: pageOf(
			z.object({
				instance: z.string(),
				labels: attributes,
				points: z.array(
					z.object({
						timeMs: z.number(),
						value: z.number(),
						sum: z.number(),
						count: z.number().describe('Samples of a gauge or a histogram, seconds of a counter.'),
					}),
				),
			}),
		).extend({ stepMs: z.number() }),
	},
	/** The processes that have sent something. */
	processes: {
		input: z.object({ ...range, ...page }),
		output: pageOf(
			z.object({
				instance: z.string(),
				run: z.string().optional().describe('Absent for an external process.'),
				services: z.array(z.string()),
				firstMs: z.number(),
				lastMs: z.number(),
				attributes: attributes.describe('Its resource: `process.pid`, `host.name`.'),
			}),
		),
	},
	/** The starts of apps. */
	runs: {
		input: z.object(page),
		output: pageOf(
			z.object({
				id: z.string(),
				app: z.string(),
				firstMs: z.number(),
				lastMs: z.number(),
				processes: z.int(),
			}),
		),
	},
	/** Faults, and a deploy for each run. */
	marks: { input: z.object({ ...range, ...page }), output: pageOf(Mark) },
	/** The SLOs of running or called operations, with the share of good calls in the last 5 minutes. */
	slos: {
		input: z.object(page),
		output: pageOf(Slo.extend({ calls: z.number(), reached: z.number() })),
	},
	/** Missed SLOs. */
	alerts: { input: z.object({ ...range, ...page }), output: pageOf(Alert) },
	/** The state of the store. */
	status: {
		input: z.object({}),
		output: z.object({
			nowMs: z.number(),
			sizeBytes: z.number(),
			isInMemory: z.boolean(),
			warnings: z
				.array(z.string())
				.describe('A full disk, a broken file, flooded metrics, lost telemetry.'),
		}),
	},
};

/** The name of a query of the store. */
export type QueryName = keyof typeof queries;
/** The input of a query. */
export type Input<Name extends QueryName> = z.infer<(typeof queries)[Name]['input']>;
/** The result of a query. */
export type Output<Name extends QueryName> = z.infer<(typeof queries)[Name]['output']>;

/** Kept telemetry. Check inputs from outside with the schemas of `queries` first. */
export type Store = {
	readonly [Name in QueryName]: (input: Input<Name>) => Promise<Output<Name>>;
} & {
	/** Records a fault or a deploy. */
	readonly mark: (mark: NewMark) => Promise<void>;
};
