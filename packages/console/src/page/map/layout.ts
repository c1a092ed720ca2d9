import { Graph, layout } from '@dagrejs/dagre';
import type { Output } from '@flotilla/opentelemetry/queries';

export type ServiceMap = Output<'map'>;
export type Edge = ServiceMap['edges'][number];

export interface Point {
	readonly x: number;
	readonly y: number;
}

export const NODE = { width: 184, height: 62 };
export const LABEL = { width: 116, height: 24 };
export const STRIP_HEIGHT = 26;
const IDLE_COLUMNS = 3;

/** The centres of nodes by name, and of the labels of edges by `keyOf`. */
export interface Layout {
	readonly width: number;
	readonly height: number;
	readonly nodes: ReadonlyMap<string, Point & { readonly height: number }>;
	readonly edges: ReadonlyMap<string, Point & { readonly points: readonly Point[] }>;
}

export const keyOf = ({ from, to, kind }: Edge): string => JSON.stringify([from, to, kind]);

/** dagre keeps nodes in plain objects, where a name such as `__proto__` would get lost. */
const idOf = (name: string): string => JSON.stringify(name);

/** The edges that stay within a service: to itself, and to a database that no other uses. Each is a strip of its box. */
export function stripsOf(service: string, { edges }: ServiceMap): readonly Edge[] {
	const isOwn = (edge: Edge): boolean =>
		edge.to === service ||
		(edge.kind === 'database' &&
			edges.every((other) => other === edge || (other.to !== edge.to && other.from !== edge.to)));
	return edges
		.filter((edge) => edge.from === service && isOwn(edge))
		.sort((a, b) => b.kind.localeCompare(a.kind));
}

/** Puts callers left of their callees. The same nodes and edges always give the same picture, whatever their metrics. */
export function layOut(map: ServiceMap): Layout {
	const graph = new Graph({ multigraph: true });
	graph.setGraph({
		rankdir: 'LR',
		nodesep: 28,
		edgesep: 18,
		ranksep: 96,
		marginx: 24,
		marginy: 24,
	});
	const strips = new Set(map.nodes.flatMap(({ name }) => stripsOf(name, map)));
	const inside = new Set([...strips].filter(({ from, to }) => from !== to).map(({ to }) => to));
	for (const name of map.nodes.map((node) => node.name).sort()) {
		if (inside.has(name)) continue;
		graph.setNode(idOf(name), {
			...NODE,
			height: NODE.height + stripsOf(name, map).length * STRIP_HEIGHT,
		});
	}
	const lines = map.edges.filter(
		(edge) => !strips.has(edge) && graph.hasNode(idOf(edge.from)) && graph.hasNode(idOf(edge.to)),
	);
	// Messages are often responses to calls. Laid out backwards, they leave the caller on the left.
	const results = new Set(
		lines
			.filter(
				(edge) =>
					edge.kind === 'message' &&
					lines.some(
						({ from, to, kind }) => kind === 'call' && from === edge.to && to === edge.from,
					),
			)
			.map(keyOf),
	);
	for (const edge of lines.sort((a, b) => keyOf(a).localeCompare(keyOf(b)))) {
		const [left, right] = results.has(keyOf(edge)) ? [edge.to, edge.from] : [edge.from, edge.to];
		graph.setEdge(idOf(left), idOf(right), { ...LABEL, labelpos: 'c' }, keyOf(edge));
	}
	if (lines.length === 0) {
		// Before the first call, all boxes would stand in one long column. Edges that nobody draws make rows of them.
		for (const [place, id] of graph.nodes().entries()) {
			if (place % IDLE_COLUMNS > 0) graph.setEdge(String(graph.nodes()[place - 1]), id, {});
		}
	}
	layout(graph);
	const edges: Layout['edges'] = new Map(
		graph.edges().map((edge) => {
			const { x, y, points } = graph.edge(edge);
			const key = String(edge.name);
			return [key, { x, y, points: results.has(key) ? points.toReversed() : points }];
		}),
	);
	const { width, height } = graph.graph();
	return {
		width,
		height,
		edges,
		nodes: new Map(graph.nodes().map((id) => [JSON.parse(id), graph.node(id)])),
	};
}

/** A path from the side of one box to the side of another. It passes each point of the layout horizontally. */
export function pathOf(edge: Edge, { nodes, edges }: Layout): string {
	const label = edges.get(keyOf(edge));
	const [from, to] = [nodes.get(edge.from), nodes.get(edge.to)];
	if (!label || !from || !to) return '';
	const direction = Math.sign(to.x - from.x);
	const between = label.points.slice(1, -1).flatMap(({ x, y }, place) => {
		// Columns of labels and columns of boxes take turns.
		const reach = direction * (place % 2 === 0 ? LABEL.width / 2 - 6 : NODE.width / 2);
		return [
			{ x: x - reach, y },
			{ x: x + reach, y },
		];
	});
	const port = (box: typeof from, side: number, towards: Point = box): Point => ({
		x: box.x + (side * NODE.width) / 2,
		y: box.y + Math.tanh((towards.y - box.y) / 90) * (box.height / 2 - 8),
	});
	const end = port(to, -direction, between.at(-1));
	return [port(from, direction, between[0]), ...between, { ...end, x: end.x - direction * 8 }]
		.map(({ x, y }, place, points) => {
			const last = points[place - 1];
			return last
				? `C${(last.x + x) / 2},${last.y} ${(last.x + x) / 2},${y} ${x},${y}`
				: `M${x},${y}`;
		})
		.join('');
}
