import { timelineOf } from '../explanation/timeline.ts';
import { checkWellFormed } from '../history/well-formed.ts';
import { limits } from '../limits.ts';
import { digraph } from '../transactions/cycles/digraph.ts';
import { Past } from '../transactions/cycles/past.ts';
import type { Verdict } from '../verdict.ts';
import { violation } from '../violation.ts';
import {
	type CausalHistory,
	type CausalOperation,
	type CausalOutput,
	describeCausal,
	describeNode,
	readCausal,
} from './causal-history.ts';
import {
	type Contradiction,
	cyclicCausality,
	noCommonOrder,
	noOwnOrder,
	overwrittenRead,
} from './contradictions.ts';

/**
 * The levels of causal consistency. The last two do not imply each other (Bouajjani et al., POPL
 * 2017):
 * - `causal`: no read returns a value that was overwritten in its own causal past. Readers may see
 *   concurrent writes in different orders, and switch between them.
 * - `causal-memory`: each process sees all writes in its own single order (Ahamad et al., 1995).
 * - `causal-convergence`: all processes agree on the order of the writes, as in replicas where the
 * last
 *   write wins.
 */
export type CausalConsistency = 'causal' | 'causal-memory' | 'causal-convergence';

/** All levels of causal consistency, by the names of the papers. */
export const CAUSAL_CONSISTENCIES: readonly CausalConsistency[] = [
	'causal',
	'causal-memory',
	'causal-convergence',
];

/** The level to check, and the initial value. */
export interface CausalOptions {
	/** The consistency to check. Default: `causal-memory`. */
	readonly consistency?: CausalConsistency;
	/** The value of a key before the first write. Default: null. */
	readonly initial?: CausalOutput;
}

/**
 * Checks whether the reads and writes of a key-value store are causally consistent: a write comes
 * after everything that its client has written or read before, for all readers. Takes polynomial
 * time: it looks for the patterns that Bouajjani, Enea, Guerraoui and Hamza have proved to be
 * complete ("On Verifying Causal Consistency", POPL 2017). It matches reads and writes by value, so
 * each value that is read must be written to its key only once; otherwise the verdict is `unknown`.
 *
 * @throws {HistoryError} if no clients can have seen this history: see `checkWellFormed`
 */
export function checkCausal(
	operations: readonly CausalOperation[],
	{ consistency = 'causal-memory', initial = null }: CausalOptions = {},
): Verdict {
	checkWellFormed(operations);
	const read = readCausal(operations, initial);
	if ('undecidable' in read) return { verdict: 'unknown', reason: read.undecidable };
	if ('thinAir' in read) {
		const { process, input, output } = read.thinAir;
		const what = `process ${process} read ${output} of key ${input.key}`;
		const picture = timelineOf([read.thinAir], describeCausal, new Set([read.thinAir]));
		return violation('thin-air-read', `${what}, which nobody wrote`, [], picture);
	}
	const { history } = read;
	if (history.nodes.length > limits.causalOperations) {
		const reason = `more than ${limits.causalOperations} operations: their causal order would need too much memory`;
		return { verdict: 'unknown', reason };
	}
	const found = cyclicCausality(history) ?? contradictionIn(history, consistency);
	return found ? refuted(history, consistency, found) : { verdict: 'ok' };
}

function contradictionIn(
	history: CausalHistory,
	consistency: CausalConsistency,
): Contradiction | undefined {
	const past = new Past(digraph(history.nodes.length, history.reasons));
	const weakest = overwrittenRead(history, past);
	if (weakest || consistency === 'causal') return weakest;
	return consistency === 'causal-memory' ? noOwnOrder(history) : noCommonOrder(history, past);
}

function refuted(
	{ nodes }: CausalHistory,
	consistency: CausalConsistency,
	{ anomaly, summary, reasons }: Contradiction,
): Verdict {
	const describe = (index: number): string => {
		const node = nodes[index];
		return node ? describeNode(node) : '';
	};
	const lines = reasons.map(
		({ from, to, label }) => `${describe(from)} before ${describe(to)}: ${label}`,
	);
	const [first] = reasons;
	const isCycle = first !== undefined && reasons.at(-1)?.to === first.from;
	const passed = reasons.flatMap(({ from }) => nodes[from]?.operation ?? []);
	const last = nodes[reasons.at(-1)?.to ?? -1]?.operation;
	const order = isCycle || !last ? passed : [...passed, last];
	const timeline = timelineOf([...new Set(order)], describeCausal, new Set(last && [last]), {
		order,
		shape: isCycle ? 'cycle' : 'way',
	});
	return violation(anomaly, `not ${consistency}: ${summary}`, lines, timeline);
}
