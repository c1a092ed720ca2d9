import { durationAt, hasParent, idOf, shapeAt } from '../batch.ts';
import { limits } from '../limits.ts';
import type { Input, Output, TraceSummary } from '../queries.ts';
import { arrange, plausible, type StoredSpan, transitMs } from './clocks.ts';
import { edgeBetween, edgeOf } from './edges.ts';
import { keyOf, type SpanPlace } from './held-spans.ts';
import { linesOfTrace } from './logs.ts';
import type { Search } from './search.ts';
import type { Tables } from './tables.ts';

export interface TraceRow {
	readonly key: number;
	readonly failed: number;
	readonly id: number;
	readonly atMs: number;
	readonly droppedSpans: number;
	readonly summary: string;
	readonly digest: string;
	readonly spans: string;
}

/** All that a search asks of a span. Equal spans of a trace share one, with the longest duration. */
export type Digest = [
	service: string,
	name: string,
	from: string,
	to: string,
	outcome: string,
	failed: boolean,
	durationMs: number,
];

/** Spans of a larger trace wait beside its row. Rewriting the trace of an endless loop for each would fill the thread. */
const largeBytes = 100_000;

/** Adds spans to their traces. A span that comes twice is kept once. */
export function writeTraces(tables: Tables, chosen: readonly SpanPlace[], atMs: number): void {
	for (const [traceId, places] of Map.groupBy(chosen, ({ spans, index }) =>
		idOf(spans, index, 'trace'),
	)) {
		const added = places.map(storedSpan);
		const [{ spans, index }] = places as [SpanPlace];
		if (canWait(tables, traceId, added))
			tables.run('insert into late_spans values (?, ?)', traceId, JSON.stringify(added));
		else rewrite(tables, traceId, added, { key: keyOf(spans, index, 'trace'), atMs });
	}
}

/** Moves some of the spans that wait beside large traces into their rows, where searches see them. */
export function settleTraces(tables: Tables): void {
	const sql =
		'select traceId, key, atMs from late_spans cross join traces using (traceId) order by late_spans.rowid limit 1';
	for (let writtenBytes = 0; writtenBytes < limits.traceBytes / 4;) {
		const oldest = tables.first<TraceRow & { traceId: string }>(sql);
		if (oldest === undefined) return;
		writtenBytes += rewrite(tables, oldest.traceId, [], oldest);
	}
}

/** The root and the first failure do not wait, because lists show them. */
function canWait(tables: Tables, traceId: string, added: readonly StoredSpan[]): boolean {
	const { sizeBytes = 0, failed = 0 } =
		tables.first<Record<string, number>>(
			'select octet_length(spans) as sizeBytes, failed from traces where traceId = ?',
			traceId,
		) ?? {};
	return (
		sizeBytes > largeBytes &&
		added.every((span) => span.parentId !== undefined && (failed === 1 || !span.failed)) &&
		tables.number('select sum(octet_length(spans)) from late_spans where traceId = ?', traceId) <
			sizeBytes
	);
}

/** Returns the size of the spans. */
function rewrite(
	tables: Tables,
	traceId: string,
	added: readonly StoredSpan[],
	{ key, atMs }: Pick<TraceRow, 'key' | 'atMs'>,
): number {
	const { before, spans, text, droppedSpans } = load(tables, traceId, added);
	const summary = summaryOf(traceId, spans);
	tables.run(
		'insert or replace into traces values (?, ?, ?, ?, ?, ?, ?, ?, ?)',
		before?.id ?? null,
		traceId,
		key,
		Math.floor(plausible(summary.startMs, atMs) ?? before?.atMs ?? atMs),
		Number(summary.failed),
		droppedSpans,
		JSON.stringify(summary),
		JSON.stringify(digestOf(spans)),
		text,
	);
	if (before !== undefined) tables.run('delete from late_spans where traceId = ?', traceId);
	return text.length;
}

function load(tables: Tables, traceId: string, added: readonly StoredSpan[]) {
	const before = tables.first<TraceRow>(
		'select id, atMs, droppedSpans, spans from traces where traceId = ?',
		traceId,
	);
	const late = before
		? tables.all<TraceRow>('select spans from late_spans where traceId = ?', traceId)
		: [];
	return {
		before,
		...merge(before, [...late.flatMap(({ spans }) => JSON.parse(spans)), ...added]),
	};
}

function merge(
	before: Pick<TraceRow, 'spans' | 'droppedSpans'> | undefined,
	added: readonly StoredSpan[],
) {
	const known: StoredSpan[] = JSON.parse(before?.spans ?? '[]');
	const spans = new Map([...known, ...added].map((span) => [span.spanId, span]));
	const count = spans.size;
	let text = JSON.stringify([...spans.values()]);
	if (count > limits.traceSpans || text.length > limits.traceBytes) {
		// Parents end last. Dropping the latest spans would drop the root.
		const byWorth = [...spans.values()].sort(
			(a, b) => Number(b.failed) - Number(a.failed) || b.durationMs - a.durationMs,
		);
		let sizeBytes = 1;
		for (const [rank, span] of byWorth.entries()) {
			sizeBytes += JSON.stringify(span).length + 1;
			if (rank >= limits.traceSpans || sizeBytes > limits.traceBytes) spans.delete(span.spanId);
		}
		text = JSON.stringify([...spans.values()]);
	}
	return { spans, text, droppedSpans: (before?.droppedSpans ?? 0) + count - spans.size };
}

function storedSpan({ spans, index }: SpanPlace): StoredSpan {
	const { name, kind, service, peer, outcome, failed, attributes } = shapeAt(spans, index);
	const startMs = spans.times[index * 2] as number;
	const durationMs = Math.round(durationAt(spans, index) * 1_000) / 1_000;
	const spanId = idOf(spans, index, 'span');
	const parentId = hasParent(spans, index) ? idOf(spans, index, 'parent') : undefined;
	const { instance, atMs } = spans;
	const span = {
		spanId,
		parentId,
		name,
		kind,
		service,
		peer,
		instance,
		startMs,
		durationMs,
		outcome,
		failed,
		attributes,
	};
	const aheadMs = startMs + durationMs - atMs;
	return aheadMs > transitMs ? { ...span, aheadMs } : span;
}

function summaryOf(traceId: string, byId: ReadonlyMap<string, StoredSpan>): TraceSummary {
	const spans = [...byId.values()].sort((a, b) => a.startMs - b.startMs);
	const root =
		spans.find(({ parentId }) => parentId === undefined) ??
		spans.find(({ parentId = '' }) => !byId.has(parentId)) ??
		(spans[0] as StoredSpan);
	const failure = spans.find(({ failed }) => failed);
	// A request that begins a saga succeeds before the saga is rejected.
	const rejection = [
		root,
		...spans.filter(({ attributes }) => 'flotilla.saga.id' in attributes),
	].find(({ outcome }) => outcome !== 'ok');
	return {
		traceId,
		name: root.name,
		service: root.service,
		startMs: root.startMs - (root.aheadMs ?? 0),
		durationMs: root.durationMs,
		spanCount: spans.length,
		services: [...new Set(spans.map(({ service }) => service))].slice(0, limits.resultRows),
		failed: failure !== undefined,
		outcome: (failure ?? rejection ?? root).outcome,
	};
}

function digestOf(spans: ReadonlyMap<string, StoredSpan>): Digest[] {
	const digests = new Map<string, Digest>();
	for (const span of spans.values()) {
		const { service, name, outcome, failed, durationMs, parentId = '' } = span;
		const parent = spans.get(parentId);
		const { from = '', to = '' } = edgeOf(span) ?? (parent && edgeBetween(parent, span)) ?? {};
		const key = [service, name, from, to, outcome, failed].join('\n');
		digests.set(key, [
			service,
			name,
			from,
			to,
			outcome,
			failed,
			Math.max(durationMs, digests.get(key)?.[6] ?? 0),
		]);
	}
	return [...digests.values()];
}

export function trace({ tables }: Search, { traceId }: Input<'trace'>): Output<'trace'> {
	const { spans: stored, droppedSpans } = load(tables, traceId, []);
	if (stored.size === 0) return null;
	const { spans, shiftsMs, clockSkewMs } = arrange([...stored.values()]);
	const logs = linesOfTrace(tables, traceId)
		.map((line) => ({ ...line, timeMs: line.timeMs + (shiftsMs.get(line.instance) ?? 0) }))
		.sort((a, b) => a.timeMs - b.timeMs);
	return { ...summaryOf(traceId, stored), spans, logs, clockSkewMs, droppedSpans };
}
