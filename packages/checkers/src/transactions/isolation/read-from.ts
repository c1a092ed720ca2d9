import {
	describeTransaction,
	type Element,
	type Key,
	type ReadWriteTransaction,
} from '../transaction.ts';

/** The committed transactions of each session, in order. */
export type Sessions = readonly (readonly ReadWriteTransaction[])[];

export interface SessionTransaction {
	/** The index in `ReadFrom.transactions`; 0 for the initial transaction. */
	readonly index: number;
	/** `T1`, `T2`, … for messages; `T0` wrote the initial values. */
	readonly name: string;
	readonly steps: ReadWriteTransaction;
	/** -1 for the initial transaction. */
	readonly session: number;
	readonly positionInSession: number;
	/** The last value written to each key. */
	readonly writes: ReadonlyMap<Key, Element>;
	/** The reads that the transaction's own writes do not determine, in order. */
	readonly reads: readonly ExternalRead[];
}

export interface ExternalRead {
	readonly key: Key;
	readonly value: Element;
	/** The transaction that wrote the value. */
	readonly from: number;
}

export interface ReadFrom {
	readonly transactions: readonly SessionTransaction[];
	readonly sessions: readonly (readonly SessionTransaction[])[];
}

/** The result of matching reads with writes, before the search for an order. */
export type Resolved =
	| { readonly readFrom: ReadFrom }
	/** A read that no level allows. */
	| { readonly impossible: ImpossibleRead }
	/** The reason why the history has no verdict. */
	| { readonly undecidable: string };

export interface ImpossibleRead {
	readonly anomaly: 'internal' | 'garbage-read' | 'G1b';
	readonly reason: string;
	/** The number of the transaction with the read. */
	readonly reader: number;
}

/** Finds for each read the transaction that wrote its value. */
export function resolveReads(sessions: Sessions, initial: Element): Resolved {
	const all: Draft[] = sessions.flatMap((transactions, session) =>
		transactions.map((steps, positionInSession) => ({ steps, session, positionInSession })),
	);
	const writers = new Map<string, Writer>();
	for (const [position, { steps }] of all.entries()) {
		const index = position + 1;
		const last = lastWrites(steps);
		for (const [kind, key, value] of steps) {
			if (kind !== 'w') continue;
			const name = nameOf(key, value);
			if (value === initial || writers.has(name)) {
				return {
					undecidable: `${value} is written to key ${key} more than once (or is its initial value), so a read of it does not identify which transaction it saw`,
				};
			}
			writers.set(name, { index, isFinal: last.get(key) === value });
		}
	}
	return readsOf(all, writers, initial);
}

interface Draft {
	readonly steps: ReadWriteTransaction;
	readonly session: number;
	readonly positionInSession: number;
}

interface Writer {
	readonly index: number;
	readonly isFinal: boolean;
}

const nameOf = (key: Key, value: Element): string => JSON.stringify([key, value]);

function lastWrites(steps: ReadWriteTransaction): Map<Key, Element> {
	const writes = new Map<Key, Element>();
	for (const [kind, key, value] of steps) {
		if (kind === 'w') writes.set(key, value);
	}
	return writes;
}

const initialTransaction: SessionTransaction = {
	index: 0,
	name: 'T0',
	steps: [],
	session: -1,
	positionInSession: 0,
	writes: new Map(),
	reads: [],
};

function readsOf(
	all: readonly Draft[],
	writers: ReadonlyMap<string, Writer>,
	initial: Element,
): Resolved {
	const transactions = [initialTransaction];
	for (const [position, draft] of all.entries()) {
		const index = position + 1;
		const name = `T${index}`;
		const reads = externalReads(draft.steps, index, writers, initial);
		if (!Array.isArray(reads)) {
			const reason = `${name} (${describeTransaction(draft.steps)}) ${reads.reason}`;
			return { impossible: { ...reads, reason, reader: index } };
		}
		transactions.push({ ...draft, index, name, reads, writes: lastWrites(draft.steps) });
	}
	const sessions = Map.groupBy(transactions.slice(1), ({ session }) => session);
	return { readFrom: { transactions, sessions: [...sessions.values()] } };
}

function externalReads(
	steps: ReadWriteTransaction,
	index: number,
	writers: ReadonlyMap<string, Writer>,
	initial: Element,
): ExternalRead[] | Omit<ImpossibleRead, 'reader'> {
	const own = new Map<Key, Element>();
	const reads: ExternalRead[] = [];
	for (const [kind, key, value] of steps) {
		if (kind === 'w') own.set(key, value);
		if (kind === 'w' || value === null) continue;
		const written = own.get(key);
		if (written === value) continue;
		if (written !== undefined) {
			const reason = `read ${value} from key ${key}, to which it had written ${written} itself`;
			return { anomaly: 'internal', reason };
		}
		if (value === initial) {
			reads.push({ key, value, from: 0 });
			continue;
		}
		const writer = writers.get(nameOf(key, value));
		if (!writer) {
			const reason = `read ${value} from key ${key}, which nobody wrote`;
			return { anomaly: 'garbage-read', reason };
		}
		if (writer.index === index) {
			const reason = `read ${value} from key ${key} before it wrote that itself`;
			return { anomaly: 'internal', reason };
		}
		if (!writer.isFinal) {
			const reason = `read ${value} from key ${key}, which T${writer.index} had overwritten before it ended`;
			return { anomaly: 'G1b', reason };
		}
		reads.push({ key, value, from: writer.index });
	}
	return reads;
}
