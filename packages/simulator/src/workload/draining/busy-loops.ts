import type { Suspicion } from '../../checks/suspicion.ts';
import { textOf } from '../../recording/recording.ts';
import {
	type Action,
	dueMsOf,
	enqueuesAtOnce,
	type HandlerRun,
	hasResponded,
	isSuperseded,
	waitsForLater,
	writesOf,
} from '../../recording/records.ts';
import { LARGE_COUNT } from '../inputs/literals.ts';
import type { WorkloadWorld } from '../workload-world.ts';

/** For one handler in a run. */
const REPETITIONS_MAX = 2 * LARGE_COUNT;
/** A loop over the days of a year is shorter, although all calls may be in the middle of it. */
const ENDLESS_LENGTH_MIN = 400;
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
	/** Whether one of its handlers has been seen to end it. */
	hasExit: boolean;
	isDismissed: boolean;
}

/**
 * Fails a run in which jobs, subscribers or sagas cause themselves without a delay and without an end. Waiting for them to
 * drain would take many minutes to simulate.
 */
export class BusyLoops {
	readonly #host: WorkloadWorld;
	/** By the name of the handler. */
	readonly #loops = new Map<string, Loop>();

	constructor(host: WorkloadWorld) {
		this.#host = host;
	}

	began(run: HandlerRun): void {
		const cycle = beginsBackgroundWork(run) ? cycleOf(run) : undefined;
		if (cycle === undefined) return;
		const loop = this.#loops.getOrInsertComputed(run.name, () => ({
			first: run,
			repetitions: 0,
			byTrace: new Map(),
			hasExit: false,
			isDismissed: false,
		}));
		const length = (loop.byTrace.get(run.traceId) ?? 0) + 1;
		loop.byTrace.set(run.traceId, length);
		loop.repetitions++;
		if (loop.isDismissed || !this.#isEndless(loop, cycle, length)) return;
		loop.isDismissed = !this.#host.failFor(suspicionOf(loop, cycle));
	}

	/** Many calls may each begin a loop that ends, so their sum counts only if nothing suggests an end. */
	#isEndless(loop: Loop, cycle: readonly Action[], length: number): boolean {
		if (length >= REPETITIONS_MAX) return true;
		if (loop.repetitions < REPETITIONS_MAX) return false;
		if (cycle.every(isIdle)) return true;
		if (length < ENDLESS_LENGTH_MIN || loop.hasExit) return false;
		loop.hasExit = this.#hasExit(cycle);
		return !loop.hasExit;
	}

	/** Whether a handler of the cycle has ever responded without its action. */
	#hasExit(cycle: readonly Action[]): boolean {
		return this.#host.recording.runs.some(
			(run) =>
				hasResponded(run) &&
				!run.isDelegated &&
				!isSuperseded(run) &&
				cycle.some(
					({ run: { name }, target }) =>
						name === run.name && !run.actions.some((action) => action.target === target),
				),
		);
	}
}

/** A retry is no repetition, and the platform limits the depth of calls. */
function beginsBackgroundWork(run: HandlerRun): boolean {
	const { cause, key } = run;
	if (cause === undefined || NOUNS[cause.kind] === undefined) return false;
	return cause.effects.find((one) => one.key === key) === run;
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
	const { kind, run, atMs, wallMs } = action;
	const isInPast = (dueMsOf(action) ?? Infinity) <= wallMs;
	if (kind === 'enqueue' && !enqueuesAtOnce(action) && !isInPast) return true;
	return hasWaitedBefore(action) || atMs - run.startMs >= DELAY_MIN_MS;
}

/** A wait whose time has passed counts only if the input changes: a saga that is behind its schedule catches up. */
function hasWaitedBefore({ run, order, input }: Action): boolean {
	// A replay computes the time until a deadline again, when that has passed.
	const attempts = run.cause?.effects.filter(({ key }) => key === run.key) ?? [run];
	const waits = attempts
		.flatMap(({ actions }) => actions)
		.filter((one) => one.kind === 'wait' && one.order < order);
	if (waits.length === 0) return false;
	return waits.some(waitsForLater) || textOf(input) !== textOf(run.input);
}

/** Whether the run of an action has only passed its own input on. */
function isIdle({ input, run }: Action): boolean {
	const hasWritten = run.transactions.flatMap(writesOf).length > 0;
	return run.actions.length === 1 && !hasWritten && textOf(input) === textOf(run.input);
}

function suspicionOf({ first, repetitions }: Loop, cycle: readonly Action[]): Suspicion {
	const { name, cause, startMs } = first;
	const asynchronous = cycle.filter(({ kind }) => NOUNS[kind] !== undefined).reverse();
	return {
		check: 'busy-loop',
		name: `the ${NOUNS[(cause as Action).kind]} ${name} is no busy loop`,
		isCertain: true,
		summary: `${name} has caused itself ${repetitions} times without a delay.`,
		lines: asynchronous.map(({ site }) => ({ role: 'continued', sites: [site], isOwn: true })),
		remedy: 'End the loop, or continue it by a job with a `delayMs`.',
		runs: [first],
		atMs: startMs,
	};
}
