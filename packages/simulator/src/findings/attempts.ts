import { type Failure, keyOfFailure } from '../kernel/assertions.ts';
import { limits } from '../limits.ts';
import type { SimulateOptions } from '../simulation/options.ts';
import type { Report } from '../simulation/report.ts';

/** The options that replay a failure. */
export type Replay = Pick<SimulateOptions, 'seed' | 'only' | 'calls'>;

export type Rerun = (
	options: Partial<Replay & Pick<SimulateOptions, 'entries'>>,
) => Promise<Report>;

/** The limits of shrinking. */
export interface InvestigateOptions {
	/** One of the failures or warnings of the report. Default: its first failure. */
	readonly failure?: Failure;
	/** The maximum number of runs. One that replays few calls counts as a fraction, down to a sixth. Default: 150. */
	readonly attemptsMax?: number;
	/** Called before each run. Returning `false` ends the shrinking early. */
	readonly shouldContinue?: () => boolean;
	/** Called before each run. */
	readonly progress?: (attempts: number, candidate: Replay) => void;
}

/** A run without calls still starts and drains. */
const COST_MIN = 1 / 6;
/** A replay of this many calls takes about as long as a generated run. */
const CALLS_OF_RUN = 200;

/** Runs the candidates of one investigation, within its limits. */
export class Attempts {
	readonly failure: Failure;
	readonly #rerun: Rerun;
	readonly #options: InvestigateOptions;
	/** Different steps may come to the same candidate. */
	readonly #passed = new Set<string>();
	readonly #max: number;
	#count = 0;
	#left: number;
	#hasRunOut = false;

	constructor(rerun: Rerun, options: InvestigateOptions & { readonly failure: Failure }) {
		this.failure = options.failure;
		this.#rerun = rerun;
		this.#options = options;
		this.#max = options.attemptsMax ?? limits.shrinkAttempts;
		this.#left = this.#max;
	}

	get areLeft(): boolean {
		return this.#left > 0 && this.#options.shouldContinue?.() !== false;
	}

	/** Whether a higher maximum would have let another candidate run. A maximum of 0 asks for no shrinking. */
	get hasRunOut(): boolean {
		return this.#hasRunOut;
	}

	/** Returns `undefined` if no attempt is left. */
	async run(replay: Replay): Promise<Report | undefined> {
		this.#hasRunOut ||= this.#max > 0 && this.#left <= 0;
		if (!this.areLeft) return undefined;
		const { calls } = replay;
		this.#left -= calls ? Math.min(1, COST_MIN + calls.length / CALLS_OF_RUN) : 1;
		this.#options.progress?.(++this.#count, replay);
		return await this.#rerun(replay);
	}

	/** Returns the report of a candidate if it has the same failure; `undefined` otherwise, and if no attempt is left. */
	async failing(replay: Replay): Promise<Report | undefined> {
		const { seed, only, calls } = replay;
		const key = JSON.stringify([seed, only, calls?.map(({ id }) => id)]);
		const report = this.#passed.has(key) ? undefined : await this.run(replay);
		if (report === undefined || sameIn(report, this.failure) !== undefined) return report;
		this.#passed.add(key);
		return undefined;
	}

	/** Lets `work` use at most a share of all attempts, 0 to 1. */
	async withShare<T>(share: number, work: () => Promise<T>): Promise<T> {
		const reserved = Math.max(0, this.#left - share * this.#max);
		this.#left -= reserved;
		try {
			return await work();
		} finally {
			this.#left += reserved;
		}
	}

	async fails(replay: Replay): Promise<boolean> {
		return (await this.failing(replay)) !== undefined;
	}
}

export function sameIn({ failures, warnings }: Report, failure: Failure): Failure | undefined {
	return [...failures, ...warnings].find((other) => keyOfFailure(other) === keyOfFailure(failure));
}
