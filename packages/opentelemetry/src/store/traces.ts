import { durationAt, hasParent, idOf, shapeAt } from '../batch.ts';
import { limits } from '../limits.ts';
import type { Input, Output, TraceSummary } from '../queries.ts';
import { arrange, plausible, type StoredSpan, transitMs } from './clocks.ts';
import { edgeBetween, edgeOf } from './edges.ts';
import { keyOf, type SpanPlace } from './held-spans.ts';
import { linesOfTrace } from './logs.ts';
import { endless, limitOf, type Search } from './search.ts';
import type { Tables } from './tables.ts';

interface TraceRow {
	readonly id: number;
	readonly atMs: number;
	readonly droppedSpans: number;
	readonly summary: string;
	readonly digest: string;
	readonly spans: string;
}

/** All that a search asks of a span. Equal spans of a trace share one, with the longest duration. */
type Digest = [
	service: string,
	name: string,
	from: string,
	to: string,
	outcome: string,
	failed: boolean,
	durationMs: number,
];

const sliceRows = 250;

/** Adds spans to the rows of their traces. A span that comes twice is kept once. */
export function writeTraces(tables: Tables, chosen: readonly SpanPlace[], atMs: number): void {
	for (const [traceId, places] of Map.groupBy(chosen, ({ spans, index }) =>
		idOf(spans, index, 'trace'),
	)) {
		const before = tables.first<TraceRow>(
			'select atMs, droppedSpans, spans from traces where traceId = ?',
			traceId,
		);
		const { spans, text, droppedSpans } = merge(before, places.map(storedSpan));
		const summary = summaryOf(traceId, spans);
		const first = places[0] as SpanPlace;
		tables.run(
			'insert or replace into traces values ((select id from traces where traceId = ?1), ?1, ?, ?, ?, ?, ?, ?, ?)',
			traceId,
			keyOf(first.spans, first.index, 'trace'),
			Math.floor(plausible(summary.startMs, atMs) ?? before?.atMs ?? atMs),
			Number(summary.failed),
			droppedSpans,
			JSON.stringify(summary),
			JSON.stringify(digestOf(spans)),
			text,
		);
	}
}

function merge(before: TraceRow | undefined, added: readonly StoredSpan[]) {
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
	return {
		traceId,
		name: root.name,
		service: root.service,
		startMs: root.startMs - (root.aheadMs ?? 0),
		durationMs: root.durationMs,
		spanCount: spans.length,
		services: [...new Set(spans.map(({ service }) => service))].slice(0, limits.answerRows),
		failed: failure !== undefined,
		outcome: (failure ?? root).outcome,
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
	const row = tables.first<TraceRow>('select * from traces where traceId = ?', traceId);
	if (row === undefined) return null;
	const { spans, shiftsMs, clockSkewMs } = arrange(JSON.parse(row.spans));
	const logs = linesOfTrace(tables, traceId)
		.map((line) => ({ ...line, timeMs: line.timeMs + (shiftsMs.get(line.instance) ?? 0) }))
		.sort((a, b) => a.timeMs - b.timeMs);
	return { ...JSON.parse(row.summary), spans, logs, clockSkewMs, droppedSpans: row.droppedSpans };
}

export async function traces(search: Search, input: Input<'traces'>): Promise<Output<'traces'>> {
	const { fromMs = 0, toMs = endless, traceId = '', failed, cursor } = input;
	let [atMs = toMs, id = endless] = cursor?.split(':').map(Number) ?? [];
	// The plus keeps SQLite from the index of a column: few digits match too many ids.
	const [time, ids] = traceId.length > 2 ? ['+atMs', 'traceId'] : ['atMs', '+traceId'];
	const sql = `select id, atMs, summary, digest from traces
		where ${time} between ?1 and ?2 and (+atMs < ?2 or +id < ?3) and ${ids} between ?4 and ?4 || 'g'
		${failed ? 'and failed = 1' : ''} order by ${time} desc, id desc limit ${sliceRows}`;
	const rows: TraceSummary[] = [];
	do {
		const slice = search.tables.all<TraceRow>(sql, fromMs, atMs, id, traceId);
		for (const row of slice) {
			if (matches(JSON.parse(row.digest), input)) {
				if (rows.length === limitOf(input)) return { rows, next: `${atMs}:${id}` };
				rows.push(JSON.parse(row.summary));
			}
			({ atMs, id } = row);
		}
		if (slice.length < sliceRows) return { rows };
	} while (await search.hasTime());
	return { rows, next: `${atMs}:${id}` };
}

function matches(digests: readonly Digest[], wanted: Input<'traces'>): boolean {
	if (wanted.failed === false && digests.some((digest) => digest[5])) return false;
	return digests.some(
		([service, name, from, to, outcome, failed, durationMs]) =>
			// A database, or a service that is down, has no spans of its own.
			[service, to].includes(wanted.service ?? service) &&
			name === (wanted.operation ?? name) &&
			from === (wanted.from ?? from) &&
			to === (wanted.to ?? to) &&
			outcome === (wanted.outcome ?? outcome) &&
			failed === (wanted.failed ?? failed) &&
			durationMs >= (wanted.minMs ?? 0),
	);
}
