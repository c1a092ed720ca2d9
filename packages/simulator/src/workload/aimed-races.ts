import { AsyncLocalStorage } from 'node:async_hooks';
import { identifiersOf } from '../recording/identifiers.ts';
import type { HandlerRun, RecordedTransaction } from '../recording/records.ts';
import type { Planner } from './planner.ts';
import type { Traffic } from './traffic.ts';

/** Long enough for a rival to commit over a slow link. */
const DELAY_MS = 150;
/** For each command in each round. */
const RACES_MAX = 2;

/**
 * Delays the result of a command's `read`, and in the meantime calls commands about the rows that it has read. Calls at random
 * times rarely hit the millisecond before its write, least of all that of a job or a schedule.
 */
export class AimedRaces {
	readonly #planner: Planner;
	readonly #traffic: Traffic;
	readonly #inScenario = AsyncLocalStorage.snapshot();
	/** By the address of the command. Absent between rounds. */
	#counts: Map<string, number> | undefined;

	constructor(planner: Planner, traffic: Traffic) {
		this.#planner = planner;
		this.#traffic = traffic;
	}

	/** Aims races while `round` runs, and then waits for them. Returns whether there were any. */
	async during(round: () => Promise<unknown>): Promise<boolean> {
		const counts = new Map<string, number>();
		this.#counts = counts;
		await round();
		this.#counts = undefined;
		await this.#traffic.ended();
		return counts.size > 0;
	}

	/** Takes a finished read in the process of its handler. Returns the delay of its result in milliseconds. */
	read({ address }: HandlerRun, { statements }: RecordedTransaction): number {
		const count = this.#counts?.get(address) ?? 0;
		if (this.#counts === undefined || count >= RACES_MAX) return 0;
		const ids = new Set(statements.flatMap(identifiersOf));
		const rivals = this.#inScenario(() => this.#planner.rivalsAbout(ids, address));
		if (rivals.length === 0) return 0;
		this.#counts.set(address, count + 1);
		this.#inScenario(() => this.#traffic.add(rivals));
		return DELAY_MS;
	}
}
