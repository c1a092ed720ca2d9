import { compareSpans } from '../../history/well-formed.ts';
import type { Element, Key, ListAppendOperation, ListAppendTransaction } from '../transaction.ts';

/** A transaction of the history, numbered by the time of its call. */
export interface Transaction {
	/** The index in `Observations.transactions`. */
	readonly index: number;
	/** `T1`, `T2`, … for messages. */
	readonly name: string;
	readonly operation: ListAppendOperation;
	/** The steps, with the results of completed reads. */
	readonly steps: ListAppendTransaction;
	/**
	 * Whether it certainly took effect. For one of unknown outcome, a read must show one of its
	 * elements.
	 */
	readonly isCommitted: boolean;
}

export interface Append {
	readonly key: Key;
	readonly element: Element;
	readonly writer: Transaction;
	/** Whether it is the transaction's last append to this key. */
	readonly isFinal: boolean;
}

/** A read of a completed transaction. */
export interface Read {
	readonly reader: Transaction;
	readonly key: Key;
	readonly elements: readonly Element[];
}

/** The appends and reads of a history, by key. */
export interface Observations {
	readonly transactions: readonly Transaction[];
	/** Every attempted append by element, in the order of calls. */
	readonly appends: ReadonlyMap<Key, ReadonlyMap<Element, Append>>;
	readonly reads: ReadonlyMap<Key, readonly Read[]>;
	/** An element that was appended to one key twice, so reads cannot be matched with appends. */
	readonly ambiguous: Append | undefined;
}

export function observe(history: readonly ListAppendOperation[]): Observations {
	const operations = [...history].sort(compareSpans);
	const read = elementsRead(operations);
	const transactions = operations.map((operation, index) => ({
		index,
		name: `T${index + 1}`,
		operation,
		steps: stepsOf(operation),
		isCommitted: operation.outcome === 'ok' || isObserved(operation, read),
	}));
	return { transactions, ...indexAppends(transactions), reads: indexReads(transactions) };
}

/** Returns the steps. A completed read of `null` means an empty list. */
function stepsOf({ outcome, input, output }: ListAppendOperation): ListAppendTransaction {
	if (outcome !== 'ok' || output === undefined) return input;
	return output.map((step) => (step[0] === 'r' && step[2] === null ? ['r', step[1], []] : step));
}

function elementsRead(operations: readonly ListAppendOperation[]): Map<Key, Set<Element>> {
	const read = new Map<Key, Set<Element>>();
	for (const { outcome, output } of operations) {
		if (outcome !== 'ok') continue;
		for (const [kind, key, elements] of output ?? []) {
			if (kind !== 'r' || elements === null) continue;
			const known = read.get(key) ?? new Set();
			for (const element of elements) known.add(element);
			read.set(key, known);
		}
	}
	return read;
}

function isObserved(
	{ outcome, input }: ListAppendOperation,
	read: ReadonlyMap<Key, ReadonlySet<Element>>,
): boolean {
	if (outcome !== 'unknown') return false;
	return input.some(([kind, key, element]) => kind === 'append' && read.get(key)?.has(element));
}

function indexAppends(
	transactions: readonly Transaction[],
): Pick<Observations, 'appends' | 'ambiguous'> {
	const appends = new Map<Key, Map<Element, Append>>();
	let ambiguous: Append | undefined;
	for (const writer of transactions) {
		const laterKeys = new Set<Key>();
		for (const [kind, key, element] of writer.steps.toReversed()) {
			if (kind !== 'append') continue;
			const append = { key, element, writer, isFinal: !laterKeys.has(key) };
			laterKeys.add(key);
			const ofKey = appends.get(key) ?? new Map<Element, Append>();
			if (ofKey.has(element)) ambiguous ??= append;
			appends.set(key, ofKey.set(element, append));
		}
	}
	return { appends, ambiguous };
}

function indexReads(transactions: readonly Transaction[]): Map<Key, Read[]> {
	const reads: Read[] = [];
	for (const reader of transactions) {
		if (reader.operation.outcome !== 'ok') continue;
		for (const [kind, key, elements] of reader.steps) {
			if (kind === 'r' && elements !== null) reads.push({ reader, key, elements });
		}
	}
	return Map.groupBy(reads, ({ key }) => key);
}
