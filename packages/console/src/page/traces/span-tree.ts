// No function here is recursive: a trace may be 10,000 spans deep.
import type { LogLine, Span, Trace } from '@flotilla/opentelemetry/queries';

export type Interval = readonly [fromMs: number, toMs: number];

/** A span in its trace. */
export interface SpanNode {
	readonly span: Span;
	readonly depth: number;
	readonly parent: SpanNode | undefined;
	readonly children: SpanNode[];
	readonly logs: LogLine[];
	/** Its parts of the critical path: times in which the response waited for this span and for none of its children. */
	readonly critical: Interval[];
}

/** A line of the waterfall: a span, or one of its log lines. */
export interface Row {
	readonly node: SpanNode;
	readonly log?: LogLine;
}

export const endOf = ({ startMs, durationMs }: Span): number => startMs + durationMs;

export const criticalMs = ({ critical }: SpanNode): number =>
	critical.reduce((sum, [from, to]) => sum + to - from, 0);

export function extentOf(spans: readonly Span[]): Interval {
	return [Math.min(...spans.map(({ startMs }) => startMs)), Math.max(...spans.map(endOf))];
}

/** Links the spans of a trace, and keeps their order. Log lines without a kept span go to the first one. */
export function treeOf({ spans, logs }: Pick<Trace, 'spans' | 'logs'>): readonly SpanNode[] {
	const byId = new Map<string | undefined, SpanNode>();
	const nodes = spans.map((span) => {
		const parent = byId.get(span.parentId);
		const node: SpanNode = {
			span,
			parent,
			depth: (parent?.depth ?? -1) + 1,
			children: [],
			logs: [],
			critical: [],
		};
		parent?.children.push(node);
		byId.set(span.spanId, node);
		return node;
	});
	for (const log of logs) (byId.get(log.spanId) ?? nodes[0])?.logs.push(log);
	markCriticalPaths(nodes);
	return nodes;
}

/**
 * Walks back from the end of each span through the child that ended last (Zhang et al., CRISP, 2022). No span waits for
 * a delivery, a job or a child that begins after its end, so each of those begins a separate path.
 * So does a step of a saga, which outlives its command.
 */
function markCriticalPaths(nodes: readonly SpanNode[]): void {
	const awaitedUntil = new Map<SpanNode, number>();
	for (const node of nodes) {
		const { span, parent, children, critical } = node;
		const isDetached =
			!parent ||
			span.kind === 'consumer' ||
			'flotilla.saga.id' in span.attributes ||
			span.startMs >= endOf(parent.span);
		const untilMs = isDetached ? endOf(span) : awaitedUntil.get(node);
		if (untilMs === undefined) continue;
		let cursorMs = untilMs;
		for (const child of children.toSorted((a, b) => endOf(b.span) - endOf(a.span))) {
			if (child.span.kind === 'consumer' || child.span.startMs >= cursorMs) continue;
			const endMs = Math.min(endOf(child.span), cursorMs);
			if (endMs < cursorMs) critical.unshift([endMs, cursorMs]);
			awaitedUntil.set(child, endMs);
			cursorMs = child.span.startMs;
		}
		if (span.startMs < cursorMs) critical.unshift([span.startMs, cursorMs]);
	}
}

/** The span to look at first: the first failure that no child explains, else the largest part of a critical path. */
export function causeOf(nodes: readonly SpanNode[]): SpanNode | undefined {
	// A streaming result only waits for the work of others.
	const blamedMs = (node: SpanNode): number =>
		'flotilla.stream' in node.span.attributes ? 0 : criticalMs(node);
	const failed = nodes.filter(
		({ span, children }) => span.failed && !children.some((child) => child.span.failed),
	);
	return (
		failed.sort((a, b) => endOf(a.span) - endOf(b.span))[0] ??
		nodes.toSorted((a, b) => blamedMs(b) - blamedMs(a))[0]
	);
}

/** The visible lines. It leaves out the platform's log line for a span, unless that reports an error. */
export function rowsOf(nodes: readonly SpanNode[], collapsed: ReadonlySet<string>): readonly Row[] {
	const rows: Row[] = [];
	const timeOf = ({ node, log }: Row): number => log?.timeMs ?? node.span.startMs;
	const stack = nodes
		.filter(({ parent }) => !parent)
		.map((node): Row => ({ node }))
		.reverse();
	for (let row = stack.pop(); row !== undefined; row = stack.pop()) {
		const { node } = row;
		rows.push(row);
		if (row.log || collapsed.has(node.span.spanId)) continue;
		const relevant = node.logs.filter(
			({ fields }) => !('duration_ms' in fields) || 'error' in fields,
		);
		const below = [
			...node.children.map((child) => ({ node: child })),
			...relevant.map((log) => ({ node, log })),
		];
		stack.push(...below.sort((a, b) => timeOf(a) - timeOf(b)).reverse());
	}
	return rows;
}
