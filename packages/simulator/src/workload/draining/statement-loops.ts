import type { Suspicion } from '../../checks/suspicion.ts';
import { textOf } from '../../recording/recording.ts';
import type { HandlerRun, RecordedStatement } from '../../recording/records.ts';
import { scalarsIn } from '../../recording/values.ts';
import { LARGE_COUNT } from '../inputs/literals.ts';
import type { WorkloadWorld } from '../workload-world.ts';

/** Most handlers have fewer statements, which need not be compared. */
const UNWATCHED = 50;
/** It is low because a simulated server repeats an open transaction whenever another one comes between. */
const REPETITIONS_MAX = 200;
/** Further repetitions for each item over which a handler may be looping. */
const REPETITIONS_PER_ITEM = 4;
/** A longer time between a result and the next statement is a sleep or a call. */
const GAP_MIN_MS = 1;

/** The statements of one run of a handler. */
interface Issued {
	count: number;
	/** The most rows of one result. */
	rowsMax: number;
	/** Each with its values and its result. */
	readonly texts: Set<string>;
	/** How many have followed the last sign of progress. */
	repetitions: number;
	lastResultMs: number;
}

/** Fails a run whose handler only repeats its statements. No deadline ends such a loop, and each retry adds another one. */
export class StatementLoops {
	readonly #host: WorkloadWorld;
	readonly #issued = new WeakMap<HandlerRun, Issued>();
	/** The names of handlers. */
	readonly #dismissed = new Set<string>();

	constructor(host: WorkloadWorld) {
		this.#host = host;
	}

	returned(recorded: RecordedStatement): void {
		const { run, statements, before = [] } = recorded.transaction;
		if (run === undefined || this.#dismissed.has(run.name)) return;
		// A transaction that runs again repeats its statements too.
		if (recorded === statements[0] && before.length > 0) this.#issued.delete(run);
		const issued = this.#issued.getOrInsertComputed(run, () => ({
			count: 0,
			rowsMax: 0,
			texts: new Set<string>(),
			repetitions: 0,
			lastResultMs: 0,
		}));
		issued.rowsMax = Math.max(issued.rowsMax, recorded.rows?.length ?? 0);
		if (++issued.count <= UNWATCHED) return;
		const text = textOf([recorded.shape.text, recorded.statement.values, recorded.rows]);
		const isAtOnce = recorded.atMs - issued.lastResultMs < GAP_MIN_MS;
		// Statements that are sent together do not depend on each other's results.
		const isLast = recorded === run.transactions.at(-1)?.statements.at(-1);
		const isRepeated = isAtOnce && isLast && issued.texts.has(text) && !accumulates(recorded);
		issued.repetitions = isRepeated ? issued.repetitions + 1 : 0;
		issued.texts.add(text);
		issued.lastResultMs = this.#host.world.nowMs();
		if (issued.repetitions < REPETITIONS_MAX) return;
		const items = Math.max(issued.rowsMax, ...countsIn(run.input));
		if (issued.repetitions < REPETITIONS_MAX + REPETITIONS_PER_ITEM * items) return;
		if (!this.#host.failFor(suspicionOf(run, recorded, issued))) this.#dismissed.add(run.name);
	}
}

function suspicionOf(
	run: HandlerRun,
	{ site, transaction, atMs }: RecordedStatement,
	{ repetitions }: Issued,
): Suspicion {
	return {
		check: 'busy-loop',
		name: `the handler ${run.name} is no busy loop`,
		isCertain: true,
		summary: `${run.name} has repeated ${repetitions} statements in a row, with the same values and results.`,
		lines: [{ role: 'repeated', sites: [site, transaction.site], isOwn: true }],
		remedy: 'End the loop, or wait by a job with a `delayMs`.',
		runs: [run],
		atMs,
	};
}

/** Whether each repetition of a statement changes the data further. */
function accumulates({ shape, changes }: RecordedStatement): boolean {
	return changes !== 0 && (shape.verb === 'insert' || shape.incremented.length > 0);
}

function countsIn(input: unknown): readonly number[] {
	return scalarsIn(input).filter(
		(value): value is number => typeof value === 'number' && value <= LARGE_COUNT,
	);
}
