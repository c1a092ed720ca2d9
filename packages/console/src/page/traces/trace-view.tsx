import type { Span, Trace } from '@flotilla/opentelemetry/queries';
import { useMemo, useState } from 'preact/hooks';
import { LogLines } from '../logs/log-lines.tsx';
import { useQuery } from '../state/api.ts';
import { linkTo } from '../state/location.ts';
import { Badge, Card, ErrorText, Facts, Loaded, Notice, ServiceName } from '../view/elements.tsx';
import { count, counted, duration, exactTime } from '../view/format.ts';
import {
	causeOf,
	criticalMs,
	endOf,
	extentOf,
	type Interval,
	type SpanNode,
	treeOf,
} from './span-tree.ts';
import { Waterfall } from './waterfall.tsx';

/** A trace grows while its deliveries arrive. Loading a larger one again would interrupt scrolling. */
const REFRESHED_SPANS = 500;
const SAGA_ID = 'flotilla.saga.id';
const SAGAS_SHOWN = 3;

export function TraceView({ traceId }: { readonly traceId: string }) {
	const loading = useQuery(
		'trace',
		{ traceId },
		{ isFinal: ({ trace }) => (trace?.spanCount ?? 0) > REFRESHED_SPANS },
	);
	return (
		<Loaded from={loading}>
			{({ trace }) =>
				trace ? (
					<WholeTrace trace={trace} />
				) : (
					<p class="card empty">
						This trace has not arrived, or was not kept.{' '}
						<a href={linkTo('logs', { traceId })}>Look for its log lines.</a>
					</p>
				)
			}
		</Loaded>
	);
}

function WholeTrace({ trace }: { readonly trace: Trace }) {
	const nodes = useMemo(() => treeOf(trace), [trace]);
	const cause = useMemo(() => causeOf(nodes), [nodes]);
	const whole = useMemo(() => extentOf(trace.spans), [trace]);
	const [selectedId, setSelectedId] = useState<string>();
	const [zoom, setZoom] = useState(() => firstZoom(trace, cause, whole));
	if (cause === undefined) return null;
	const selected = nodes.find(({ span }) => span.spanId === selectedId) ?? cause;
	const toggleZoom = (): void => setZoom(zoom ? undefined : extentOf([selected.span]));
	const legend = (
		<>
			<span class="line-key critical-key">critical path</span>
			<span class="line-key message">waits in a queue</span>
			<button type="button" onClick={toggleZoom}>
				{zoom ? `Show all ${duration(whole[1] - whole[0])}` : 'Zoom to span'}
			</button>
		</>
	);
	return (
		<>
			<Summary trace={trace} cause={cause} wholeMs={whole[1] - whole[0]} />
			<div class="trace">
				<Card title="Waterfall" note={legend}>
					<Waterfall
						nodes={nodes}
						selected={selected}
						toggleZoom={toggleZoom}
						view={zoom ?? whole}
						zeroMs={whole[0]}
						select={({ span }) => setSelectedId(span.spanId)}
					/>
				</Card>
				<SpanDetails node={selected} zeroMs={whole[0]} />
			</div>
		</>
	);
}

/** A late retry or job would squeeze the request into a line. Shows the request first, if the cause lies within it. */
function firstZoom(
	{ startMs, durationMs }: Trace,
	cause: SpanNode | undefined,
	[fromMs, toMs]: Interval,
): Interval | undefined {
	const endMs = startMs + durationMs;
	const isSqueezed = durationMs < (toMs - fromMs) / 5;
	return isSqueezed && cause && endOf(cause.span) <= endMs ? [startMs, endMs] : undefined;
}

function Summary({
	trace,
	cause,
	wholeMs,
}: {
	readonly trace: Trace;
	readonly cause: SpanNode;
	readonly wholeMs: number;
}) {
	const { name, traceId, startMs, durationMs, spanCount, services, clockSkewMs, droppedSpans } =
		trace;
	const { span, logs } = cause;
	const place = (
		<>
			<b>{span.name}</b>
			{!span.name.startsWith(span.service) && (
				<>
					{span.kind === 'client' ? ', called by' : ' of'} <b>{span.service}</b>
				</>
			)}
		</>
	);
	const steps = trace.spans.filter(({ attributes }) => SAGA_ID in attributes);
	const sagas = new Map(steps.map((step) => [String(step.attributes[SAGA_ID]), step.service]));
	const rejected = steps.find(({ outcome, failed }) => outcome !== 'ok' && !failed);
	const error =
		logs.find(({ fields }) => 'stack' in fields)?.fields.stack ?? span.attributes['error.message'];
	return (
		<>
			<div class="subject">
				<h2>{name}</h2>
				<code class="quiet">{traceId}</code>
				<a class="button" href={linkTo('logs', { traceId })}>
					Logs of this trace
				</a>
				{[...sagas].slice(0, SAGAS_SHOWN).map(([id, service]) => (
					<a key={id} class="button" title={id} href={linkTo('work', { id, service })}>
						{sagas.size > 1 ? `Saga …${id.slice(-8)}` : 'Saga'}
					</a>
				))}
			</div>
			<Facts
				look="tiles"
				of={{
					Began: exactTime(startMs),
					'Responded after': duration(durationMs),
					'Last span ended after': duration(wholeMs),
					Spans: count(spanCount),
					Services: services.length,
				}}
			/>
			{span.failed ? (
				<Notice tone="bad">
					The failure began in {place}: {String(error ?? span.outcome).split('\n')[0]}
				</Notice>
			) : (
				<Notice tone="plain">
					Most time went to {place}: {duration(criticalMs(cause))}
					{span.startMs > startMs + durationMs ? ', after the response.' : ' on the critical path.'}
				</Notice>
			)}
			{rejected && (
				<Notice tone="warn">
					The <b>{rejected.name}</b> of a saga was rejected: {rejected.outcome}.
				</Notice>
			)}
			{clockSkewMs !== 0 && (
				<Notice tone="warn">
					The clocks of these processes differ by up to {duration(Math.abs(clockSkewMs))}. Spans are
					moved so that none begins before its parent.
				</Notice>
			)}
			{droppedSpans > 0 && (
				<Notice tone="warn">
					This trace is too large, and lacks {counted(droppedSpans, 'span')}.
				</Notice>
			)}
		</>
	);
}

/** The operation under which a span counts: a call under its callee. Other spans have only their service. */
function countedAs({ kind, name, service, peer }: Span) {
	if (kind === 'server' || kind === 'consumer') return { service, operation: name };
	return name.startsWith(`${peer}@`) ? { service: peer, operation: name } : { service };
}

function SpanDetails({ node, zeroMs }: { readonly node: SpanNode; readonly zeroMs: number }) {
	const { span, parent, logs } = node;
	const { service, name: operation } = span;
	const { 'error.message': error, ...attributes } = span.attributes;
	return (
		<Card title="Span" note={<a href={linkTo('metrics', countedAs(span))}>Metrics</a>}>
			<div class="padded">
				<h3>{operation}</h3>
				<div>
					<Outcome {...span} />
				</div>
				{error && <ErrorText text={String(error)} />}
				<Facts
					of={{
						Service: <ServiceName name={service} />,
						Kind: span.kind,
						Peer: span.peer,
						Process: span.instance,
						'Began after': duration(span.startMs - zeroMs),
						'In a queue':
							span.kind === 'consumer' && parent
								? duration(span.startMs - endOf(parent.span))
								: undefined,
						Duration: duration(span.durationMs),
						'Critical path': duration(criticalMs(node)),
						...attributes,
					}}
				/>
			</div>
			<LogLines lines={logs} />
		</Card>
	);
}

export function Outcome({
	failed,
	outcome,
}: {
	readonly failed: boolean;
	readonly outcome: string;
}) {
	const responded = outcome === 'ok' ? 'good' : 'warn';
	return <Badge tone={failed ? 'bad' : responded}>{outcome}</Badge>;
}
