/** A directed graph over the numbers 0 to `arcs.length - 1`. Each arc has a label. */
export interface Digraph<Label> {
	/** The arcs that leave each node. */
	readonly arcs: readonly (readonly Arc<Label>[])[];
}

export interface Arc<Label> {
	readonly from: number;
	readonly to: number;
	readonly label: Label;
}

export function digraph<Label>(size: number, all: Iterable<Arc<Label>>): Digraph<Label> {
	const arcs: Arc<Label>[][] = Array.from({ length: size }, () => []);
	for (const arc of all) arcs[arc.from]?.push(arc);
	return { arcs };
}

/**
 * Sorts the nodes topologically by Kahn's algorithm. Omits nodes on a cycle, and those after one.
 */
export function topologicalOrder({ arcs }: Digraph<unknown>): readonly number[] {
	const waitsFor = new Int32Array(arcs.length);
	for (const leaving of arcs) for (const { to } of leaving) (waitsFor[to] as number)++;
	const ready = [...arcs.keys()].filter((node) => waitsFor[node] === 0);
	for (const node of ready) {
		for (const { to } of arcs[node] ?? []) if (--(waitsFor[to] as number) === 0) ready.push(to);
	}
	return ready;
}

/** Returns the nodes on cycles, and those on paths between cycles. */
function cyclicNodes({ arcs }: Digraph<unknown>): ReadonlySet<number> {
	const order = topologicalOrder({ arcs });
	if (order.length === arcs.length) return new Set();
	const acyclic = new Set(order);
	const reversed = arcs.flatMap((leaving) =>
		leaving
			.filter(({ from, to }) => !acyclic.has(from) && !acyclic.has(to))
			.map(({ from, to, label }) => ({ from: to, to: from, label })),
	);
	for (const node of topologicalOrder(digraph(arcs.length, reversed))) acyclic.add(node);
	return new Set(arcs.keys().filter((node) => !acyclic.has(node)));
}

/** Finds a shortest path between two nodes; a cycle if they are the same. */
export function shortestPath<Label>(
	{ arcs }: Digraph<Label>,
	from: number,
	to: number,
	mayPass: (node: number) => boolean = () => true,
): Arc<Label>[] | undefined {
	const cameBy = new Map<number, Arc<Label>>();
	const queue = [from];
	for (const node of queue) {
		for (const arc of arcs[node] ?? []) {
			if (cameBy.has(arc.to)) continue;
			if (arc.to !== to && !mayPass(arc.to)) continue;
			cameBy.set(arc.to, arc);
			if (arc.to === to) return walkBack(cameBy, from, to);
			queue.push(arc.to);
		}
	}
	return undefined;
}

function walkBack<Label>(
	cameBy: ReadonlyMap<number, Arc<Label>>,
	from: number,
	to: number,
): Arc<Label>[] {
	const path: Arc<Label>[] = [];
	for (let node = to, arc = cameBy.get(to); arc; arc = cameBy.get(node)) {
		path.push(arc);
		node = arc.from;
		if (node === from) break;
	}
	return path.reverse();
}

/** How many cycles are compared to find a short one. */
const CYCLES_TRIED = 64;

/**
 * Finds a short cycle, if the graph has one. The arcs are in order; the last leads to the first.
 */
export function shortCycle<Label>(graph: Digraph<Label>): Arc<Label>[] | undefined {
	const nodes = cyclicNodes(graph);
	let best: Arc<Label>[] | undefined;
	let tried = 0;
	for (const node of nodes) {
		const cycle = shortestPath(graph, node, node, (one) => nodes.has(one));
		if (cycle === undefined) continue;
		if (best === undefined || cycle.length < best.length) best = cycle;
		if (best.length <= 2 || ++tried === CYCLES_TRIED) break;
	}
	return best;
}
