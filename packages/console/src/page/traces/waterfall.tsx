import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { type Interval, rowsOf, type SpanNode } from './span-tree.ts';
import { TimeAxis } from './time-axis.tsx';
import { LogCells, SpanCells } from './waterfall-cells.tsx';

const ROW_PX = 28;
const ROWS_AHEAD = 6;
const STEPS: Readonly<Record<string, number>> = {
	ArrowDown: 1,
	j: 1,
	ArrowUp: -1,
	k: -1,
	PageDown: 20,
	PageUp: -20,
	End: Infinity,
	Home: -Infinity,
};

interface WaterfallProps {
	readonly nodes: readonly SpanNode[];
	readonly view: Interval;
	readonly zeroMs: number;
	readonly selected: SpanNode;
	readonly select: (node: SpanNode) => void;
	readonly toggleZoom: () => void;
}

/** The spans of a trace over time. Only the rows in sight exist in the document, and scrolling reuses them. */
export function Waterfall({ nodes, view, zeroMs, selected, select, toggleZoom }: WaterfallProps) {
	const [collapsed, setCollapsed] = useState<ReadonlySet<string>>(new Set());
	const rows = useMemo(() => rowsOf(nodes, collapsed), [nodes, collapsed]);
	const selectedAt = useMemo(
		() => rows.findIndex(({ node }) => node === selected),
		[rows, selected],
	);
	const { ref, first, end, onScroll } = useRowsInSight(selectedAt);
	const toggle = ({ span }: SpanNode): void =>
		setCollapsed(collapsed.symmetricDifference(new Set([span.spanId])));
	const isOpen = ({ span, children }: SpanNode) =>
		children.length === 0 ? undefined : !collapsed.has(span.spanId);
	const onKeyDown = (event: KeyboardEvent): void => {
		const step = STEPS[event.key];
		const spans = rows.filter(({ log }) => !log).map(({ node }) => node);
		if (event.altKey || event.ctrlKey || event.metaKey) return;
		if (step)
			select(
				spans[Math.max(0, Math.min(spans.length - 1, spans.indexOf(selected) + step))] ?? selected,
			);
		else if (
			event.key === (isOpen(selected) ? 'ArrowLeft' : 'ArrowRight') &&
			selected.children.length > 0
		)
			toggle(selected);
		else if (event.key === 'ArrowLeft') select(selected.parent ?? selected);
		else if (event.key === 'Enter') toggleZoom();
		else return;
		event.preventDefault();
	};
	return (
		<div class="waterfall">
			<div class="span-row head">
				<div class="span-name">Service and operation</div>
				<TimeAxis view={view} zeroMs={zeroMs} />
			</div>
			<div
				role="tree"
				aria-label="Spans"
				tabIndex={0}
				aria-activedescendant={
					selectedAt >= first && selectedAt < end ? `row-${selectedAt}` : undefined
				}
				ref={ref}
				onScroll={onScroll}
				onKeyDown={onKeyDown}
			>
				<div style={{ height: `${rows.length * ROW_PX}px`, paddingTop: `${first * ROW_PX}px` }}>
					{rows.slice(first, end).map(({ node, log }, place) => (
						// biome-ignore lint/a11y/useFocusableInteractive lint/a11y/useKeyWithClickEvents: the tree has the focus and the keys
						<div
							key={(first + place) % (end - first)}
							id={`row-${first + place}`}
							class="span-row"
							role="treeitem"
							aria-level={node.depth + (log ? 2 : 1)}
							aria-selected={first + place === selectedAt}
							aria-expanded={log ? undefined : isOpen(node)}
							onClick={({ target }) => {
								select(node);
								if ((target as Element).closest('.icon-chevron')) toggle(node);
							}}
						>
							{log ? (
								<LogCells node={node} log={log} view={view} />
							) : (
								<SpanCells node={node} view={view} />
							)}
						</div>
					))}
				</div>
			</div>
		</div>
	);
}

/** Follows the scrolling of a list, and brings the selected row into sight. */
function useRowsInSight(selectedAt: number) {
	const ref = useRef<HTMLDivElement>(null);
	const [first, setFirst] = useState(0);
	const onScroll = (): void =>
		setFirst(Math.max(0, Math.floor((ref.current?.scrollTop ?? 0) / ROW_PX) - ROWS_AHEAD));
	useLayoutEffect(() => {
		const list = ref.current;
		if (!list || selectedAt < 0) return;
		const top = selectedAt * ROW_PX;
		list.scrollTop = Math.min(top, Math.max(list.scrollTop, top + 3 * ROW_PX - list.clientHeight));
		onScroll();
	}, [selectedAt]);
	return { ref, first, end: first + Math.ceil(innerHeight / ROW_PX) + ROWS_AHEAD, onScroll };
}
