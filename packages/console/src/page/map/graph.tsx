import type { CallStats } from '@flotilla/opentelemetry/queries';
import { useMemo } from 'preact/hooks';
import { linkTo } from '../state/location.ts';
import { colourOf } from '../view/colours.ts';
import { Scroller } from '../view/elements.tsx';
import { duration, percent, rate } from '../view/format.ts';
import { failedShare } from '../view/table.tsx';
import {
	type Edge,
	keyOf,
	LABEL,
	type Layout,
	layOut,
	NODE,
	pathOf,
	type ServiceMap,
	STRIP_HEIGHT,
	stripsOf,
} from './layout.ts';

/** Below this scale the map scrolls, so that its text stays legible. */
const SCALE_MIN = 0.8;
const NAME_LENGTH = 17;
const STRIP_TITLES = { database: 'database', message: 'queue', call: 'itself' };

const toneOf = ({ failed }: CallStats): string => (failed > 0 ? 'failing' : 'sound');
const brief = (stats: CallStats): string =>
	stats.calls === 0 ? 'no calls' : `${rate(stats.perSecond)} · ${duration(stats.p99Ms)}`;
const failures = (stats: CallStats): string => `${percent(failedShare(stats))} failed`;
const described = (edge: Edge): string =>
	`${edge.from} to ${edge.to}, ${edge.kind}: ${brief(edge)}, ${failures(edge)}`;

/** The traces behind an edge; only the failed ones if there are any. */
export function tracesOf({ from, to, failed }: Edge): string {
	return linkTo('traces', { from, to, failed: failed > 0 || undefined });
}

export function ServiceGraph({ map }: { readonly map: ServiceMap }) {
	const shape = [...map.nodes.map(({ name }) => name), ...map.edges.map(keyOf)].sort().join();
	const layout = useMemo(() => layOut(map), [shape]);
	const { width, height } = layout;
	const edges = map.edges.toSorted((a, b) => keyOf(a).localeCompare(keyOf(b)));
	return (
		<div class="map">
			<Scroller>
				<svg
					viewBox={`0 0 ${width} ${height}`}
					aria-label="Services and their calls"
					style={{ minWidth: `${width * SCALE_MIN}px`, maxWidth: `${width * 1.15}px` }}
				>
					{['sound', 'failing'].map((tone) => (
						<marker
							key={tone}
							id={tone}
							class={tone}
							markerUnits="userSpaceOnUse"
							markerWidth="9"
							markerHeight="10"
							refX="1"
							refY="5"
							orient="auto"
						>
							<path d="M0 .5 9 5 0 9.5z" />
						</marker>
					))}
					{edges.map((edge) => (
						<Line key={keyOf(edge)} edge={edge} layout={layout} />
					))}
					{map.nodes
						.toSorted((a, b) => a.name.localeCompare(b.name))
						.map((node) => (
							<Box key={node.name} node={node} strips={stripsOf(node.name, map)} layout={layout} />
						))}
				</svg>
			</Scroller>
		</div>
	);
}

function Line({ edge, layout }: { readonly edge: Edge; readonly layout: Layout }) {
	const at = layout.edges.get(keyOf(edge));
	if (at === undefined) return null;
	const isFailing = edge.failed > 0;
	const height = LABEL.height + (isFailing ? 14 : 0);
	return (
		<g class={`edge ${edge.kind} ${toneOf(edge)}`}>
			<path
				d={pathOf(edge, layout)}
				marker-end={`url(#${toneOf(edge)})`}
				stroke-width={1.4 + Math.log10(1 + edge.perSecond) / 1.5}
			/>
			<a href={tracesOf(edge)}>
				<title>{described(edge)}</title>
				<rect
					x={at.x - LABEL.width / 2 + 6}
					y={at.y - height / 2}
					width={LABEL.width - 12}
					height={height}
					rx="12"
				/>
				{isFailing && (
					<text class="strong" x={at.x} y={at.y - 3}>
						{failures(edge)}
					</text>
				)}
				<text x={at.x} y={at.y + (isFailing ? 11 : 4)}>
					{brief(edge)}
				</text>
			</a>
		</g>
	);
}

interface BoxProps {
	readonly node: ServiceMap['nodes'][number];
	readonly strips: readonly Edge[];
	readonly layout: Layout;
}

function Box({ node, strips, layout }: BoxProps) {
	const { name, kind, instances, failed } = node;
	const at = layout.nodes.get(name);
	if (at === undefined) return null;
	const right = NODE.width - 12;
	return (
		<g
			class={`node ${kind} ${toneOf(node)}`}
			transform={`translate(${at.x - NODE.width / 2} ${at.y - at.height / 2})`}
		>
			<rect class="box" width={NODE.width} height={at.height} rx="9" />
			<a
				href={linkTo('traces', {
					[kind === 'database' ? 'to' : 'service']: name,
					failed: failed > 0 || undefined,
				})}
			>
				<title>{`${name}, ${kind}: ${brief(node)}, ${failures(node)}`}</title>
				<rect {...NODE} rx="9" />
				<circle cx="17" cy="21" r="5" fill={colourOf(name)} />
				<text class="name" x="29" y="26">
					{name.length > NAME_LENGTH ? `${name.slice(0, NAME_LENGTH - 1)}…` : name}
				</text>
				{instances > 1 && (
					<text class="end" x={right} y="25">
						×{instances}
					</text>
				)}
				<text x="12" y="48">
					{brief(node)}
				</text>
				<text class={failed > 0 ? 'end strong' : 'end'} x={right} y="48">
					{failed > 0
						? percent(failedShare(node))
						: (kind === 'external' || kind === 'database') && kind}
				</text>
			</a>
			{strips.map((edge, place) => (
				<g
					key={keyOf(edge)}
					class={`strip ${toneOf(edge)}`}
					transform={`translate(0 ${NODE.height + place * STRIP_HEIGHT})`}
				>
					<path d={`M1 0H${NODE.width - 1}`} />
					<a href={tracesOf(edge)}>
						<title>{described(edge)}</title>
						<rect width={NODE.width} height={STRIP_HEIGHT} rx="9" />
						<text x="12" y="17">
							{STRIP_TITLES[edge.kind]}
						</text>
						<text class="end" x={right} y="17">
							{edge.failed > 0 ? failures(edge) : brief(edge)}
						</text>
					</a>
				</g>
			))}
		</g>
	);
}
