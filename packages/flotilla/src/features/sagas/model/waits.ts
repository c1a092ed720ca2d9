/** A signal that the saga has not taken yet. */
export interface Signal {
	readonly name: string;
	readonly number: number;
	/** Its data as JSON. */
	readonly value: string;
	readonly atMs: number;
}

/** The world outside of the code of a saga, on the clock that all instances share. */
export interface WaitInputs {
	readonly nowMs: number;
	/** Those after the number that was asked for, in the order in which they came. */
	readonly signals: readonly Signal[];
	/** The number of signals that have ever come. */
	readonly signalled: number;
}

/** How long a saga sleeps in the database. */
export interface Suspension {
	readonly untilMs: number;
	/** The number of signals that had come. A further one wakes it. */
	readonly signalled: number;
}

/** A wait for a time, or for a signal until then. */
export interface OpenWait {
	/** The names of the signals that end it; none for a sleep. */
	readonly signals: readonly string[];
	readonly untilMs: number;
	/** Whether a signal ends it even after its time. */
	readonly takesLate?: boolean;
}

/** The end of a wait: a signal, or its time. */
export interface WaitEnd<W> {
	readonly wait: W;
	readonly atMs: number;
	readonly signal: Signal | undefined;
}

/**
 * Finds the wait that ends first. So the order of the ends does not depend on when somebody looks. Each signal ends
 * one wait for its name, the first in the list.
 */
export function firstEnd<W extends OpenWait>(
	waits: readonly W[],
	signals: readonly Signal[],
): WaitEnd<W> | undefined {
	const queues = Map.groupBy(signals, ({ name }) => name);
	const ends = waits.map((wait) => {
		const [next] = wait.signals
			.flatMap((name) => queues.get(name)?.[0] ?? [])
			.sort((left, right) => left.number - right.number);
		const signal =
			next !== undefined && (wait.takesLate || next.atMs <= wait.untilMs) ? next : undefined;
		if (signal !== undefined) queues.get(signal.name)?.shift();
		return { wait, atMs: Math.min(signal?.atMs ?? Infinity, wait.untilMs), signal };
	});
	return ends.toSorted((left, right) => left.atMs - right.atMs)[0];
}
