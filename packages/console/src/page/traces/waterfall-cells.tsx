import type { LogLine } from '@flotilla/opentelemetry/queries';
import { LEVEL_TONES } from '../logs/log-lines.tsx';
import { colourOf, FAILURE_COLOUR } from '../view/colours.ts';
import { ServiceName } from '../view/elements.tsx';
import { duration } from '../view/format.ts';
import { Icon } from '../view/icon.tsx';
import { endOf, type Interval, type SpanNode } from './span-tree.ts';
import { placed, shareOf } from './time-axis.tsx';

const INDENTS_MAX = 12;
/** Shorter parts of the critical path are thinner than a pixel, and a span may have thousands. */
const VISIBLE_SHARE = 0.002;

interface CellsProps {
	readonly node: SpanNode;
	readonly view: Interval;
}

const indented = (depth: number) => ({ '--depth': String(Math.min(depth, INDENTS_MAX)) });

export function SpanCells({ node: { span, depth, parent, critical }, view }: CellsProps) {
	const [from, to] = [shareOf(span.startMs, view), shareOf(endOf(span), view)];
	const name = span.name.startsWith(`${span.service} `)
		? span.name.slice(span.service.length + 1)
		: span.name;
	const isMessage = span.kind === 'consumer';
	const waitedFromMs = isMessage && parent ? endOf(parent.span) : Infinity;
	const beside =
		to < 0.8
			? { left: `${to * 100}%` }
			: from > 0.2 && { right: `${Math.max(0, 1 - from) * 100}%` };
	return (
		<>
			<div class="span-name" style={indented(depth)} title={span.name}>
				<Icon name="chevron" />
				<ServiceName name={span.service} />
				{isMessage && <Icon name="message" />}
				<span class={span.failed ? 'clipped ink bad' : 'clipped quiet'}>
					{span.kind === 'client' && '→ '}
					{name}
				</span>
				{span.outcome !== 'ok' && (
					<span class={`badge ${span.failed ? 'bad' : 'warn'}`}>
						{span.failed ? 'failed' : 'rejected'}
					</span>
				)}
			</div>
			<div class="track">
				{waitedFromMs < span.startMs && (
					<span class="wait" style={placed([waitedFromMs, span.startMs], view)} />
				)}
				<span
					class="bar"
					style={{
						...placed([span.startMs, endOf(span)], view),
						background: span.failed ? FAILURE_COLOUR : colourOf(span.service),
					}}
				/>
				{critical
					.filter((part) => shareOf(part[1], view) - shareOf(part[0], view) > VISIBLE_SHARE)
					.map((part) => (
						<span key={part[0]} class="critical" style={placed(part, view)} />
					))}
				<span class={beside ? 'length' : 'length within'} style={beside || {}}>
					{duration(span.durationMs)}
					{from > 1 && ', later'}
				</span>
			</div>
		</>
	);
}

export function LogCells({
	node,
	log: { level, message, fields, timeMs },
	view,
}: CellsProps & { readonly log: LogLine }) {
	const text = 'error' in fields ? `${message}: ${String(fields.error).split('\n')[0]}` : message;
	return (
		<>
			<div
				class={`span-name ink ${LEVEL_TONES[level]}`}
				style={indented(node.depth + 1)}
				title={text}
			>
				<Icon name="chevron" />
				<Icon name="logs" />
				<span class="clipped">{text}</span>
			</div>
			<div class="track">
				<span
					class={`moment ${LEVEL_TONES[level]}`}
					style={{ left: placed([timeMs, timeMs], view).left }}
				/>
			</div>
		</>
	);
}
