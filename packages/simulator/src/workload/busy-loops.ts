import { getOrAdd } from '../kernel/collections.ts';
import { textOf } from '../recording/recording.ts';
import {
	type Action,
	enqueuesAtOnce,
	type HandlerRun,
	hasSucceeded,
	isSuperseded,
	outermostOf,
	type RecordedTransaction,
	writesOf,
} from '../recording/records.ts';
import type { WorkloadWorld } from './workload-world.ts';

/** For one handler in a run. It is twice the largest count that a workload generates. */
const REPETITIONS_MAX = 2_000;
/** A handler that takes this long has waited by itself. */
const DELAY_MIN_MS = 100;
/** The most actions by which a handler is known to cause itself. */
const CYCLE_MAX = 12;

const NOUNS: Partial<Record<Action['kind'], string>> = {
	emit: 'subscriber',
	enqueue: 'job',
	'start saga': 'saga',
};

/** The repetitions of one handler. */
interface Loop {
	readonly first: HandlerRun;
	repetitions: number;
	readonly byTrace: Map<string, number>;
}

/**
 * Fails a run in which jobs, subscribers or sagas cause themselves without a delay and without an end. Waiting for them to
 * drain would take many minutes to simulate.
 */
export class BusyLoops {
	readonly #host: WorkloadWorld;
	/** By the name of the handler. */
	readonly #loops = new Map<string, Loop>();
	/** A run may commit several transactions. */
	readonly #counted = new WeakSet<HandlerRun>();

	constructor(host: WorkloadWorld) {
		this.#host = host;
	}

	committed(transaction: RecordedTransaction): void {
		const run = transaction.run && outermostOf(transaction.run);
		if (run === undefined || this.#counted.has(run)) return;
		this.#counted.add(run);
		const cycle = cycleOf(run);
		if (cycle === undefined) return;
		const loop = getOrAdd(this.#loops, run.name, () => ({
			first: run,
			repetitions: 0,
			byTrace: new Map(),
		}));
		const ofTrace = (loop.byTrace.get(run.traceId) ?? 0) + 1;
		loop.byTrace.set(run.traceId, ofTrace);
		// Many calls may each begin a loop that ends, so their sum counts only if nothing suggests an end.
		const isEndless =
			++loop.repetitions % REPETITIONS_MAX === 0 && (isIdle(run) || !this.#hasExit(cycle));
		if (isEndless || ofTrace === REPETITIONS_MAX) this.#fail(loop, cycle);
	}

	/** Whether a handler of the cycle has ever succeeded without its action. */
	#hasExit(cycle: readonly Action[]): boolean {
		return this.#host.recording.runs.some(
			(run) =>
				hasSucceeded(run) &&
				!run.isDelegated &&
				!isSuperseded(run) &&
				cycle.some(
					({ run: { name }, target }) =>
						name === run.name && !run.actions.some((action) => action.target === target),
				),
		);
	}

	#fail({ first, repetitions }: Loop, cycle: readonly Action[]): void {
		const { kind } = first.cause as Action;
		const others = new Set(cycle.map(({ run }) => outermostOf(run).name));
		others.delete(first.name);
		const through = others.size === 0 ? '' : ` through ${[...others].join(', ')}`;
		this.#host.fail('always', `the ${NOUNS[kind]} ${first.name} is no busy loop`, {
			message: `${first.name} has caused itself ${repetitions} times${through}, without a delay. End the loop, or continue it by a job with a \`delayMs\`.`,
			runs: [first],
		});
	}
}

/** The actions that lead from an earlier run of the same handler to this one without a delay, the last first. */
function cycleOf({ name, cause }: HandlerRun): readonly Action[] | undefined {
	const actions: Action[] = [];
	for (let action = cause; action && actions.length < CYCLE_MAX; action = action.run.cause) {
		if (isDelayed(action)) return undefined;
		actions.push(action);
		if (action.run.name === name) return actions;
	}
	return undefined;
}

function isDelayed(action: Action): boolean {
	const { kind, run, atMs, order } = action;
	if (kind === 'enqueue' && !enqueuesAtOnce(action)) return true;
	const hasWaited = run.actions.some((one) => one.kind === 'wait' && one.order < order);
	return hasWaited || atMs - run.startMs >= DELAY_MIN_MS;
}

/** Whether a run has only passed its own input on. */
function isIdle({ actions: [only, other], input, transactions }: HandlerRun): boolean {
	if (only === undefined || other !== undefined) return false;
	return textOf(only.input) === textOf(input) && transactions.flatMap(writesOf).length === 0;
}
