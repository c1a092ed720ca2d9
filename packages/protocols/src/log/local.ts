import type { Member } from '../core/core.ts';
import { Log } from './log.ts';
import { checkOptions } from './options.ts';
import type { LogOptions, Tuning } from './protocol.ts';
import { Results } from './results.ts';

/** The state that all parts of one member share. */
export class Local {
	readonly self: Member;
	readonly tuning: Tuning;
	readonly results: Results = new Results();
	readonly log: Log;
	/** The time of the latest input. */
	nowMs: number;
	/** The leader that this member follows, or itself. */
	leader: Member | undefined;
	/** The time of the next campaign, unless this member leads. */
	electionAtMs = 0;
	readonly #random: () => number;
	#heardAtMs = -Infinity;

	constructor(options: LogOptions<unknown>) {
		this.tuning = checkOptions(options);
		this.self = options.self;
		this.nowMs = options.nowMs;
		this.#random = options.random;
		this.log = new Log(options.founders, this.results);
		this.putOffElection();
	}

	/** Whether this member leads, or has recently heard its leader. Then it helps no candidate. */
	get hasLiveLeader(): boolean {
		if (this.leader === undefined) return false;
		return this.leader === this.self || this.isRecent(this.#heardAtMs);
	}

	heardLeader(leader: Member): void {
		this.leader = leader;
		this.#heardAtMs = this.nowMs;
		this.putOffElection();
	}

	putOffElection(): void {
		this.electionAtMs = this.nowMs + this.tuning.electionMs * (1 + this.#random());
	}

	/** Whether less than the shortest election timeout has passed since `atMs`. */
	isRecent(atMs: number): boolean {
		return this.nowMs < atMs + this.tuning.electionMs;
	}
}
