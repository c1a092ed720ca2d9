import { digraph, shortCycle, shortestPath } from '../transactions/cycles/digraph.ts';
import { Past } from '../transactions/cycles/past.ts';
import {
	type CausalHistory,
	type CausalNode,
	describeNode,
	type Reason,
} from './causal-history.ts';

/** Proves that no causally consistent store can have returned these values. */
export interface Contradiction {
	readonly anomaly: 'cyclic-causality' | 'overwritten-read' | 'no-common-order' | 'no-own-order';
	readonly summary: string;
	/** The contradictory order: a path, or a cycle. */
	readonly reasons: readonly Reason[];
}

/** Finds an operation that comes causally before itself. */
export function cyclicCausality({ nodes, reasons }: CausalHistory): Contradiction | undefined {
	const cycle = shortCycle(digraph(nodes.length, reasons));
	if (!cycle) return undefined;
	const summary = 'operations come causally before themselves';
	return { anomaly: 'cyclic-causality', summary, reasons: cycle };
}

/** Finds a read of a value that was overwritten in the reader's own causal past. */
export function overwrittenRead(history: CausalHistory, past: Past): Contradiction | undefined {
	for (const reader of history.nodes) {
		if (reader.kind !== 'read') continue;
		const { from } = reader;
		const newer = history.writesOf
			.get(reader.key)
			?.find(
				({ index }) =>
					index !== from?.index &&
					past.has(reader.index, index) &&
					(from === undefined || past.has(index, from.index)),
			);
		if (!newer) continue;
		const graph = digraph(history.nodes.length, history.reasons);
		const way = (start: CausalNode, end: CausalNode): readonly Reason[] =>
			shortestPath(graph, start.index, end.index) ?? [];
		const reasons = [...(from ? way(from, newer) : []), ...way(newer, reader)];
		const what = from ? 'had been overwritten' : 'was initial and had been overwritten';
		const summary = `${describeNode(reader)} returned what ${what} by ${describeNode(newer)}, which comes causally before it`;
		return { anomaly: 'overwritten-read', summary, reasons };
	}
	return undefined;
}

/**
 * Finds writes to one key that no common order explains. When a reader sees one write and has
 * another in its causal past, the other one comes first for all readers.
 */
export function noCommonOrder(history: CausalHistory, past: Past): Contradiction | undefined {
	const reasons = [...history.reasons];
	for (const reader of history.nodes) {
		const { from } = reader;
		if (!from) continue;
		for (const write of newestOfEach(history.writesOf.get(reader.key) ?? [], reader, past)) {
			if (write !== from) reasons.push(reasonOf(write, from, reader));
		}
	}
	const cycle = shortCycle(digraph(history.nodes.length, reasons));
	if (!cycle) return undefined;
	const summary = 'no order of the writes to each key explains what all the readers saw';
	return { anomaly: 'no-common-order', summary, reasons: cycle };
}

/**
 * Returns the last write of each process in the past of the reader. It implies the earlier ones.
 */
function newestOfEach(
	writes: readonly CausalNode[],
	reader: CausalNode,
	past: Past,
): Iterable<CausalNode> {
	const newest = new Map<unknown, CausalNode>();
	for (const write of writes) {
		if (!past.has(reader.index, write.index)) continue;
		// A write of unknown outcome does not precede the later operations of its process.
		const isCompleted = write.operation.outcome === 'ok';
		newest.set(isCompleted ? write.process : write, write);
	}
	return newest.values();
}

function reasonOf(write: CausalNode, from: CausalNode, reader: CausalNode): Reason {
	const label = `${describeNode(reader)} comes after both and saw the second`;
	return { from: write.index, to: from.index, label };
}

/**
 * Finds a process whose reads cannot be explained by any order of its operations and the writes in their past.
 * The writes in the past of a read come before the write whose value it returned.
 */
export function noOwnOrder(history: CausalHistory): Contradiction | undefined {
	for (const own of history.processes) {
		const contradiction = contradictionOf(history, own);
		if (contradiction) return contradiction;
	}
	return undefined;
}

function contradictionOf(
	{ nodes, reasons: causality, writesOf }: CausalHistory,
	own: readonly CausalNode[],
): Contradiction | undefined {
	const reads = own.filter(({ kind }) => kind === 'read');
	const reasons = [...causality];
	const known = new Set<string>();
	for (;;) {
		const past = new Past(digraph(nodes.length, reasons));
		if (!past.isAcyclic) return cyclicFor(own, nodes.length, reasons);
		const before = reasons.length;
		for (const reader of reads) {
			for (const write of newestOfEach(writesOf.get(reader.key) ?? [], reader, past)) {
				if (write === reader.from) continue;
				if (!reader.from) return initialTooLate(nodes.length, reasons, write, reader);
				const name = `${write.index} ${reader.from.index}`;
				if (known.has(name)) continue;
				known.add(name);
				// This edge is new, and may put more writes before other reads.
				reasons.push(reasonOf(write, reader.from, reader));
			}
		}
		if (reasons.length === before) return undefined;
	}
}

function cyclicFor(
	own: readonly CausalNode[],
	size: number,
	reasons: readonly Reason[],
): Contradiction {
	const summary = `no order of the operations of process ${own[0]?.process} and the writes before them explains its reads`;
	const cycle = shortCycle(digraph(size, reasons)) ?? [];
	return { anomaly: 'no-own-order', summary, reasons: cycle };
}

function initialTooLate(
	size: number,
	all: readonly Reason[],
	write: CausalNode,
	reader: CausalNode,
): Contradiction {
	const graph = digraph(size, all);
	const reasons = shortestPath(graph, write.index, reader.index) ?? [];
	const summary = `${describeNode(reader)} returned the initial value, but ${describeNode(write)} comes before it for its process`;
	return { anomaly: 'no-own-order', summary, reasons };
}
