import type { Span } from '../queries.ts';

/** Smaller differences between clocks are corrected silently. */
const noticeMs = 25;
/** Telemetry reaches the collector within this time. A later date comes from a clock that is ahead. */
export const transitMs = 5_000;

/** A span in the store, with the times that its sender's clock gave it. */
export interface StoredSpan extends Span {
	/** Set when the span seemed to end after it arrived. */
	readonly aheadMs?: number;
}

/** Returns the time of a sender if it is plausible for something that was sent at `atMs`. */
export function plausible(timeMs: number, atMs: number): number | undefined {
	return timeMs <= atMs + transitMs && timeMs >= atMs - 600_000
		? Math.min(timeMs, atMs)
		: undefined;
}

interface Arranged {
	readonly spans: Span[];
	/** The correction for the clock of each process. */
	readonly shiftsMs: ReadonlyMap<string, number>;
	readonly clockSkewMs: number;
}

/**
 * Orders the spans of a trace depth first, and shifts all spans of a process whose clock contradicts its caller's.
 *
 * @see Sigelman et al., "Dapper", 2010, section 2.1: a request is sent before it is received.
 */
export function arrange(stored: readonly StoredSpan[]): Arranged {
	const ids = new Set(stored.map(({ spanId }) => spanId));
	const byStart = stored.toSorted((a, b) => a.startMs - b.startMs);
	const children = Map.groupBy(byStart, ({ parentId = '' }) => (ids.has(parentId) ? parentId : ''));
	const shiftsMs = new Map<string, number>();
	let skewMs = 0;
	const place = (given: readonly StoredSpan[], parent?: Span): Span[] =>
		given
			.filter(({ spanId }) => ids.delete(spanId))
			.map(({ aheadMs = 0, ...span }) => {
				const shiftMs = shiftsMs.get(span.instance) ?? shiftOf(span, parent) ?? -aheadMs;
				shiftsMs.set(span.instance, shiftMs);
				const startMs = Math.max(span.startMs + shiftMs, parent?.startMs ?? 0);
				skewMs = Math.max(skewMs, Math.abs(startMs - span.startMs));
				return { ...span, startMs };
			})
			.sort((a, b) => a.startMs - b.startMs)
			.reverse();
	const spans: Span[] = [];
	const descend = (stack: Span[]): void => {
		for (let span = stack.pop(); span !== undefined; span = stack.pop()) {
			spans.push(span);
			stack.push(...place(children.get(span.spanId) ?? [], span));
		}
	};
	descend(place(children.get('') ?? []));
	// The rest are their own ancestors. One of each cycle becomes a root.
	for (const span of byStart)
		if (ids.has(span.spanId)) descend(place([{ ...span, parentId: undefined }]));
	return { spans, shiftsMs, clockSkewMs: skewMs > noticeMs ? skewMs : 0 };
}

/** The shift that puts a span where it must have been; `undefined` if it may be where it is. */
function shiftOf(span: Span, parent: Span | undefined): number | undefined {
	if (parent === undefined) return undefined;
	const endMs = parent.startMs + parent.durationMs;
	// A callee may begin after its caller has given up, and a consumer at any later time.
	const wasAwaited = parent.kind === 'client' && parent.outcome === 'ok' && span.kind === 'server';
	if (span.startMs >= parent.startMs && !(wasAwaited && span.startMs > endMs)) return undefined;
	if (span.kind === 'consumer') return endMs - span.startMs;
	return parent.startMs + Math.max(0, parent.durationMs - span.durationMs) / 2 - span.startMs;
}
