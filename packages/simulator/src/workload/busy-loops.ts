import { getOrAdd } from '../kernel/collections.ts';
import { textOf } from '../recording/recording.ts';
import {
	enqueuesAtOnce,
	type HandlerRun,
	type RecordedTransaction,
	writesOf,
} from '../recording/records.ts';
import type { WorkloadWorld } from './workload-world.ts';

/** For all jobs of one command in a run. */
const REPETITIONS_MAX = 2_000;
/** A handler that takes this long has waited by itself. */
const DELAY_MIN_MS = 100;

/** Fails a run whose jobs only enqueue themselves, without a delay. Waiting for them to drain would take minutes to simulate. */
export class BusyLoops {
	readonly #host: WorkloadWorld;
	/** By the address of the command. */
	readonly #loops = new Map<string, { readonly first: HandlerRun; repetitions: number }>();

	constructor(host: WorkloadWorld) {
		this.#host = host;
	}

	committed(transaction: RecordedTransaction): void {
		const { run } = transaction;
		if (run === undefined || !onlyEnqueuesItself(run) || writesOf(transaction).length > 0) return;
		if ((transaction.committedMs as number) - run.startMs >= DELAY_MIN_MS) return;
		const loop = getOrAdd(this.#loops, run.address, () => ({ first: run, repetitions: 0 }));
		if (++loop.repetitions !== REPETITIONS_MAX) return;
		this.#host.fail('always', `the job ${run.address} is no busy loop`, {
			message: `${run.address} has enqueued itself ${REPETITIONS_MAX} times with the same input and no delay, and has done nothing else. End the loop, or give the job a \`delayMs\`.`,
			runs: [loop.first],
		});
	}
}

function onlyEnqueuesItself({ actions: [only, other], address, input }: HandlerRun): boolean {
	if (only?.target !== address || other !== undefined) return false;
	return enqueuesAtOnce(only) && textOf(only.input) === textOf(input);
}
