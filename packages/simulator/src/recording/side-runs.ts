import { isDeepStrictEqual } from 'node:util';
import { limits } from '../limits.ts';
import {
	type Action,
	type Ending,
	type HandlerRun,
	type RecordedTransaction,
	YIELDS,
} from './records.ts';

/**
 * The runs of streams, leaders, `start`, `stop` and subscribers on every instance. Some never end, so each keeps only its latest work.
 * Only stories read them: workloads and checks would take them for hanging handlers, and their polls for progress.
 */
export class SideRuns {
	readonly #latest = new Map<string, HandlerRun>();
	readonly #pending = new Map<string, HandlerRun>();

	/** The last run of each function on each machine, if that has had no outcome. */
	get pending(): readonly HandlerRun[] {
		return [...this.#pending.values()];
	}

	began(run: HandlerRun): void {
		this.#pending.set(`${run.machine} ${run.name}`, run);
	}

	/** Notes that a run has given the platform a value or an error, which it may report as a crash. */
	noteOutcome(run: HandlerRun): void {
		this.#latest.set(`${run.machine} ${run.name}`, run);
		this.#pending.delete(`${run.machine} ${run.name}`);
	}

	/** Ends the run of a handler that has had the last outcome, and returns it. */
	crashed(machine: string, handler: string, end: Ending): HandlerRun | undefined {
		const run = this.#latest.get(`${machine} ${handler}`);
		if (run !== undefined) run.end = end;
		return run;
	}
}

/** Adds a transaction to a side run. Keeps only the first of equal polls. */
export function addTransaction(
	{ transactions }: HandlerRun,
	transaction: RecordedTransaction,
): void {
	if (transactions.includes(transaction)) return;
	const [before, last] = transactions.slice(-2).map(contentOf);
	if (last !== undefined && isDeepStrictEqual(before, last)) transactions.pop();
	if (transactions.push(transaction) > limits.sideRunItems) transactions.shift();
}

/** Adds an action to a side run. Keeps only the last of consecutive values of a stream. */
export function addAction({ actions }: HandlerRun, action: Action): void {
	if (action.target === YIELDS && actions.at(-1)?.target === YIELDS) actions.pop();
	if (actions.push(action) > limits.sideRunItems) actions.shift();
}

function contentOf({ statements }: RecordedTransaction): unknown {
	return statements
		.filter(({ shape }) => !shape.isPlatform)
		.map(({ shape, statement, rows }) => [shape.text, statement.values, rows]);
}
