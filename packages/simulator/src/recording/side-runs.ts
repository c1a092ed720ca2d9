import { isDeepStrictEqual } from 'node:util';
import { runningProcess, type SimulatedProcess } from '../kernel/kernel.ts';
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
	readonly #pending = new Map<
		string,
		{ readonly run: HandlerRun; readonly process: SimulatedProcess | undefined }
	>();

	/** The last run of each function on each machine, if that has had no outcome and its process is alive. */
	get pending(): readonly HandlerRun[] {
		return [...this.#pending.values()]
			.filter(({ process }) => process?.alive)
			.map(({ run }) => run);
	}

	began(run: HandlerRun): void {
		this.#pending.set(keyOf(run), { run, process: runningProcess() });
	}

	/** Notes that a run has given the platform a value or an error, which it may report as a crash. */
	noteOutcome(run: HandlerRun): void {
		this.#latest.set(keyOf(run), run);
		// The run of a twin says nothing about that of its successor.
		if (this.#pending.get(keyOf(run))?.run === run) this.#pending.delete(keyOf(run));
	}

	/** Ends the run of a handler that has had the last outcome, and returns it. */
	crashed(machine: string, handler: string, end: Ending): HandlerRun | undefined {
		const run = this.#latest.get(keyOf({ machine, name: handler }));
		if (run !== undefined) run.end = end;
		return run;
	}
}

function keyOf({ machine, name }: Pick<HandlerRun, 'machine' | 'name'>): string {
	return `${machine} ${name}`;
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
