import { type Arc, type Digraph, digraph, shortCycle, shortestPath } from '../cycles/digraph.ts';
import { Past } from '../cycles/past.ts';
import type { Key } from '../transaction.ts';
import type { ReadFrom, SessionTransaction } from './read-from.ts';

export type SaturatedLevel = 'read-committed' | 'read-atomic' | 'causal';

/** A reason why one transaction precedes another in every commit order. */
export interface Forced {
	readonly from: SessionTransaction;
	readonly to: SessionTransaction;
	/** Formats the proof on demand, because few are needed. */
	readonly explain: () => Proof;
}

export interface Proof {
	readonly because: string;
	/** Further transactions whose reads prove the order. */
	readonly witnesses: readonly SessionTransaction[];
}

/**
 * Looks for a contradiction in the order that the axioms force. For levels whose axiom does not
 * mention the commit order itself, a valid order exists unless the forced edges have a cycle
 * (Biswas & Enea, OOPSLA 2019, section 3). All axioms have the same form: if T3 reads a key from
 * T1, and T2 also writes it and is visible to T3, then T2 comes before T1. They differ in the
 * definition of visible.
 *
 * @returns a cycle, or `undefined` if the history satisfies the level
 */
export function forcedCycle(readFrom: ReadFrom, level: SaturatedLevel): Forced[] | undefined {
	const known = [...sessionEdges(readFrom), ...readEdges(readFrom)];
	const direct = shortCycle(graphOf(readFrom, known));
	if (direct) return direct.map(({ label }) => label);
	const forced = [...known, ...axiomEdges(readFrom, level, known)];
	return shortCycle(graphOf(readFrom, forced))?.map(({ label }) => label);
}

function graphOf({ transactions }: ReadFrom, edges: readonly Forced[]): Digraph<Forced> {
	const arcs = edges.map(
		(label): Arc<Forced> => ({ from: label.from.index, to: label.to.index, label }),
	);
	return digraph(transactions.length, arcs);
}

function* sessionEdges({ transactions, sessions }: ReadFrom): Generator<Forced> {
	const [initial] = transactions;
	for (const session of sessions) {
		for (const [position, to] of session.entries()) {
			const from = session[position - 1] ?? initial;
			if (!from) continue;
			const because =
				from === initial
					? 'T0 wrote the initial values'
					: `session ${to.session} ran ${from.name} before ${to.name}`;
			yield { from, to, explain: () => ({ because, witnesses: [] }) };
		}
	}
}

function* readEdges({ transactions }: ReadFrom): Generator<Forced> {
	for (const to of transactions) {
		for (const read of to.reads) {
			const from = transactions[read.from];
			if (!from) continue;
			const because = `${to.name} read ${read.value} of key ${read.key} from ${from.name}`;
			yield { from, to, explain: () => ({ because, witnesses: [] }) };
		}
	}
}

function* axiomEdges(
	readFrom: ReadFrom,
	level: SaturatedLevel,
	known: readonly Forced[],
): Generator<Forced> {
	const { transactions } = readFrom;
	const visible = level === 'causal' ? causalVisibility(readFrom, known) : directVisibility(level);
	const writersOf = writersBySession(readFrom);
	for (const reader of transactions) {
		for (const [position, { key, value, from }] of reader.reads.entries()) {
			const to = transactions[from];
			if (!to) continue;
			for (const writers of writersOf.get(key)?.values() ?? []) {
				// The last visible one is enough: session order implies the earlier ones.
				const other = writers.findLast(
					(one) => one !== to && one !== reader && visible(reader, position, one) !== undefined,
				);
				const seen = other && visible(reader, position, other);
				if (!other || !seen) continue;
				const describe = (): Proof => {
					const { how, through } = seen();
					const because = `${reader.name} ${how}, which writes key ${key}, but read ${value} of that key from ${to.name}`;
					return { because, witnesses: [...through, reader] };
				};
				yield { from: other, to, explain: describe };
			}
		}
	}
}

/**
 * Returns the transactions that write each key, by session, without the initial one, which precedes
 * all.
 */
function writersBySession({
	transactions,
}: ReadFrom): ReadonlyMap<Key, ReadonlyMap<number, readonly SessionTransaction[]>> {
	const writersOf = new Map<Key, Map<number, SessionTransaction[]>>();
	for (const transaction of transactions) {
		for (const key of transaction.writes.keys()) {
			const bySession = writersOf.get(key) ?? new Map<number, SessionTransaction[]>();
			writersOf.set(key, bySession);
			const own = bySession.get(transaction.session) ?? [];
			bySession.set(transaction.session, own);
			own.push(transaction);
		}
	}
	return writersOf;
}

/** How a transaction is visible to the read at this position; `undefined` if it is not. */
type Visibility = (
	reader: SessionTransaction,
	position: number,
	other: SessionTransaction,
) => (() => { readonly how: string; readonly through: readonly SessionTransaction[] }) | undefined;

function directVisibility(level: 'read-committed' | 'read-atomic'): Visibility {
	return (reader, position, other) => {
		const isCommitted = level === 'read-committed';
		const reads = isCommitted ? reader.reads.slice(0, position) : reader.reads;
		const read = reads.find(({ from }) => from === other.index);
		if (read) {
			const when = isCommitted ? 'had before' : 'also';
			return () => ({ how: `${when} read key ${read.key} from ${other.name}`, through: [] });
		}
		const isEarlier =
			other.session === reader.session && other.positionInSession < reader.positionInSession;
		if (isCommitted || !isEarlier) return undefined;
		return () => ({ how: `follows in its session on ${other.name}`, through: [] });
	};
}

function causalVisibility(readFrom: ReadFrom, known: readonly Forced[]): Visibility {
	const graph = graphOf(readFrom, known);
	const past = new Past(graph);
	return (reader, _position, other) => {
		if (!past.has(reader.index, other.index)) return undefined;
		return () => {
			const path = shortestPath(graph, other.index, reader.index) ?? [];
			const through = path.slice(1).map(({ label }) => label.from);
			const between = through.map(({ name }) => name).join(', ');
			const by = through.length === 0 ? '' : ` through ${between}`;
			return { how: `comes causally after ${other.name}${by}`, through };
		};
	};
}
