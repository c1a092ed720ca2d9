import { AsyncLocalStorage } from 'node:async_hooks';
import { isDeclaredError } from 'flotilla';
import type { Recording } from '../recording/recording.ts';
import {
	errorOf,
	type HandlerRun,
	outermostOf,
	type RecordedTransaction,
} from '../recording/records.ts';
import { identifiersOf } from '../recording/statements/identifiers.ts';
import type { Plan, Planner } from './planner.ts';
import type { Traffic } from './traffic.ts';

interface AimedRacesParts {
	readonly planner: Planner;
	readonly traffic: Traffic;
	readonly recording: Recording;
}

/** For each command in each round. */
const RACES_MAX = 2;
/** Also counts the races whose command was then rejected. */
const ATTEMPTS_MAX = 6;

/**
 * While the result of a command's `read` is delayed, calls commands about the rows that it has read. Calls at random
 * times rarely hit the millisecond before its write, least of all that of a job or a schedule. Sagas get such calls too.
 */
export class AimedRaces {
	readonly #planner: Planner;
	readonly #traffic: Traffic;
	readonly #recording: Recording;
	readonly #inScenario = AsyncLocalStorage.snapshot();
	/** By the address of their command. Absent between rounds. */
	#raced: Map<string, readonly HandlerRun[]> | undefined;

	constructor({ planner, traffic, recording }: AimedRacesParts) {
		this.#recording = recording;
		this.#planner = planner;
		this.#traffic = traffic;
	}

	/** Aims races while `round` runs, and then waits for them. Returns whether there were any. */
	async during(round: () => Promise<unknown>): Promise<boolean> {
		const raced = new Map<string, readonly HandlerRun[]>();
		this.#raced = raced;
		await round();
		this.#raced = undefined;
		await this.#traffic.ended();
		return raced.size > 0;
	}

	/** Returns whether it has sent rivals. */
	race(run: HandlerRun, read: RecordedTransaction): boolean {
		const earlier = this.#raced?.get(run.address) ?? [];
		const useful = earlier.filter(({ end }) => !isDeclaredError(errorOf(end)));
		if (!this.#raced || useful.length >= RACES_MAX || earlier.length >= ATTEMPTS_MAX) return false;
		const ids = new Set(
			read.statements.filter(({ shape }) => !shape.isPlatform).flatMap(identifiersOf),
		);
		const rivals = this.#inScenario(() => this.#rivalsOf(run, ids));
		if (rivals.length === 0) return false;
		this.#raced.set(run.address, [...earlier, run]);
		this.#inScenario(() => this.#traffic.add(rivals, { run, read }));
		return true;
	}

	/**
	 * The likeliest rival of a client's call is the same call, as after a double click. If the app rejects such a duplicate,
	 * it takes another input from the same caller.
	 */
	#rivalsOf(run: HandlerRun, ids: ReadonlySet<string>): readonly Plan[] {
		const { address } = run;
		const own = this.#callBehind(run);
		const others = this.#planner.rivalsAbout(ids, own?.target.operation.address ?? address);
		if (own === undefined) return others;
		const isFirst = !this.#raced?.has(address);
		return [isFirst ? this.#planner.twinOf(own) : this.#planner.varied(own), ...others];
	}

	/** The call of a user that waits for a run. A saga has another key than the run that has handed the call over to it. */
	#callBehind(run: HandlerRun): Plan | undefined {
		const outermost = outermostOf(run);
		const { isSaga, traceId, address } = outermost;
		const first = isSaga
			? this.#recording.runs.findLast(
					(one) => one.isDelegated && one.traceId === traceId && one.address === address,
				)
			: outermost;
		return first && this.#traffic.planOf(first.key);
	}
}
