import { type Timeline, timelineOf } from '../../explanation/timeline.ts';
import { checkWellFormed } from '../../history/well-formed.ts';
import type { Explanation, Verdict } from '../../verdict.ts';
import { describeTransaction, type ListAppendOperation } from '../transaction.ts';
import {
	type AnomalyName,
	anomalyName,
	CONSISTENCY_MODELS,
	type ConsistencyModel,
	meaningOf,
	modelsRuledOut,
	type Phenomenon,
	type Scope,
} from './anomalies.ts';
import { dependencies } from './dependencies.ts';
import { directAnomalies } from './direct-anomalies.ts';
import { type Cycle, findCycles } from './find-cycles.ts';
import { type Observations, observe, type Transaction } from './observations.ts';
import { versionOrders } from './version-order.ts';

/** An anomaly, with the transactions that prove it. */
export interface ListAppendAnomaly {
	readonly name: AnomalyName;
	/** A short description of the phenomenon. */
	readonly meaning: string;
	/** The operations involved; for a cycle, in its order. */
	readonly operations: readonly ListAppendOperation[];
	/** The names of the operations in `lines`, such as `T1`. */
	readonly names: readonly string[];
	/** Whether each operation precedes the next, and the last precedes the first. */
	readonly isCycle: boolean;
	/** The argument, line by line. */
	readonly lines: readonly string[];
	/** The models that forbid it, from the weakest to the strongest. */
	readonly rulesOut: readonly ConsistencyModel[];
}

/** The anomalies of a history of appends and reads, and the models that they rule out. */
export interface ListAppendExplanation extends Explanation {
	/** All anomalies that the model forbids, the most severe first. */
	readonly anomalies: readonly ListAppendAnomaly[];
	/** All models that the history violates, from the weakest to the strongest. */
	readonly rulesOut: readonly ConsistencyModel[];
}

/**
 * Infers isolation anomalies from transactions on lists, as Elle does (Kingsbury & Alvaro, "Elle:
 * Inferring Isolation Anomalies from Experimental Observations", PVLDB 2020). A list shows the
 * order of its appends, so reads reveal the order of transactions, and a cycle in it proves an
 * anomaly. Every anomaly found is real, but anomalies that no read shows are missed. The running
 * time is about linear in the length of the history.
 *
 * A transaction of unknown outcome counts as committed only if a read shows one of its elements.
 */
function anomaliesIn(observations: Observations): ListAppendAnomaly[] {
	const orders = versionOrders(observations);
	const cycles = findCycles(dependencies(observations, orders), observations.transactions.length);
	const anomalies = [...cycles.map(anomalyOfCycle), ...oneOfEach(observations, orders)];
	return anomalies.sort((left, right) => right.rulesOut.length - left.rulesOut.length);
}

/**
 * Checks whether a history satisfies a consistency model, by the inferences of Elle. `ok` means
 * that the history shows no anomaly that the model forbids; every anomaly found is real. The
 * default model is `strict-serializable`.
 *
 * @throws {HistoryError} if no clients can have seen this history: see `checkWellFormed`
 */
export function checkListAppend(
	history: readonly ListAppendOperation[],
	options: { readonly model?: ConsistencyModel } = {},
): Verdict<ListAppendExplanation> {
	checkWellFormed(history);
	const model = options.model ?? 'strict-serializable';
	const observations = observe(history);
	if (observations.ambiguous) {
		const { element, key } = observations.ambiguous;
		const reason = `element ${element} was appended to key ${key} more than once, so a read of it does not identify which transaction it saw`;
		return { verdict: 'unknown', reason };
	}
	const found = anomaliesIn(observations);
	const anomalies = found.filter(({ rulesOut }) => rulesOut.includes(model));
	const [first] = anomalies;
	if (!first) return { verdict: 'ok' };
	const ruledOut = new Set(found.flatMap(({ rulesOut }) => rulesOut));
	const explanation = {
		anomaly: first.name,
		summary: `not ${model}: ${first.name}, ${first.meaning}`,
		lines: anomalies.flatMap(describeAnomaly),
		timeline: timelineOfAnomaly(first),
		anomalies,
		rulesOut: CONSISTENCY_MODELS.filter((one) => ruledOut.has(one)),
	};
	return { verdict: 'violation', explanation };
}

/**
 * Draws the operations of an anomaly; a cycle in its order, with its first operation highlighted.
 */
function timelineOfAnomaly({ operations, names, isCycle }: ListAppendAnomaly): Timeline {
	const culprit = isCycle ? operations[0] : operations.at(-1);
	const label = (operation: ListAppendOperation): string => {
		const { input, output } = operation;
		return `${names[operations.indexOf(operation)]}: ${describeTransaction(output ?? input)}`;
	};
	return timelineOf(operations, label, new Set(culprit && [culprit]), {
		...(isCycle && {
			order: operations,
			shape: 'cycle',
		}),
	});
}

function describeAnomaly({ name, meaning, lines, rulesOut }: ListAppendAnomaly): string[] {
	const weakest = `rules out ${rulesOut[0]} and what is stronger`;
	return [`${name}: ${meaning} (${weakest})`, ...lines.map((line) => `  ${line}`)];
}

/** Keeps the first anomaly of each direct phenomenon, and counts the others. */
function oneOfEach(
	observations: Observations,
	orders: ReturnType<typeof versionOrders>,
): ListAppendAnomaly[] {
	const first = new Map<Phenomenon, { reason: string; transactions: readonly Transaction[] }>();
	const counts = new Map<Phenomenon, number>();
	for (const { phenomenon, ...anomaly } of directAnomalies(observations, orders)) {
		if (!first.has(phenomenon)) first.set(phenomenon, anomaly);
		counts.set(phenomenon, (counts.get(phenomenon) ?? 0) + 1);
	}
	return [...first].map(([phenomenon, { reason, transactions }]) => {
		const more = (counts.get(phenomenon) ?? 1) - 1;
		const lines = [...transactions.map(transactionLine), reason];
		if (more > 0) lines.push(`and ${more} more of this kind`);
		return { ...anomalyOf(phenomenon, 'data', transactions, lines), isCycle: false };
	});
}

function anomalyOfCycle({ phenomenon, scope, steps }: Cycle): ListAppendAnomaly {
	const transactions = [...new Set(steps.map(({ from }) => from))];
	const lines = transactions.map(transactionLine);
	for (const { from, to, kind, because } of steps) {
		lines.push(`${from.name} comes before ${to.name} (${kind}): ${because()}`);
	}
	return { ...anomalyOf(phenomenon, scope, transactions, lines), isCycle: true };
}

function anomalyOf(
	phenomenon: Phenomenon,
	scope: Scope,
	transactions: readonly Transaction[],
	lines: readonly string[],
): Omit<ListAppendAnomaly, 'isCycle'> {
	return {
		name: anomalyName(phenomenon, scope),
		meaning: meaningOf(phenomenon),
		operations: transactions.map(({ operation }) => operation),
		names: transactions.map(({ name }) => name),
		lines,
		rulesOut: modelsRuledOut(phenomenon, scope),
	};
}

function transactionLine({ name, operation, steps }: Transaction): string {
	const outcome = operation.outcome === 'ok' ? '' : ` (${operation.outcome})`;
	return `${name}, process ${operation.process}${outcome}: ${describeTransaction(steps)}`;
}
