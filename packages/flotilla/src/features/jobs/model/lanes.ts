import type { Priority } from '../../../context/context.ts';
import type { LaneOptions } from '../../../contract/definition.ts';
import type { Limits } from '../../../limits.ts';
import { jobLimits } from '../limits.ts';
import type { Job } from './job.ts';
import { priorities } from './job.ts';
import { laneNameOf } from './lane-overrides.ts';

/** The jobs of one command with one priority. */
export type Line = Pick<Job, 'operation' | 'priority'>;

/** A position in a line. */
export interface Position {
	readonly place: number;
	readonly entry: number;
}

/** The state of an instance between two claims in a lane. */
export interface LaneMemory {
	/** The group that had the last turn. */
	readonly group?: string | undefined;
	/** No job that holds a slot has started earlier. */
	readonly startedFromMs?: number | undefined;
}

/** Asks for the next jobs of a line. Their slots are reserved until `settle`. */
export interface ClaimRequest extends Line {
	readonly count: number;
	readonly from: Position;
	readonly options: LaneOptions;
	readonly memory: LaneMemory;
}

export interface Claim {
	readonly jobs: readonly Job[];
	/** Where the line continues; `undefined` if it is empty. */
	readonly rest: Position | undefined;
	/** Whether the jobs of all instances have reached a concurrency of the lane. */
	readonly isSaturated?: boolean;
	/** The time before which another claim would get nothing. */
	readonly waitMs?: number;
	readonly memory?: LaneMemory;
}

interface Lane {
	readonly operation: string;
	/** A pause names all versions of a command. */
	readonly name: string;
	readonly options: LaneOptions;
	/** The slots that run a job or are reserved. */
	readonly taken: Record<Priority, number>;
	/** No job is known to be in line before these positions, and none at all in a line without one. */
	readonly heads: Record<Priority, Position | undefined>;
	memory: LaneMemory;
	isSaturated: boolean;
	waitsUntilMs: number;
}

/**
 * Divides the slots of one instance among the lanes of a service, and remembers where their lines begin.
 *
 * - A lane without a `concurrency` gets at most half of the slots, and a free slot goes to the lane that has the fewest.
 * - Jobs of normal priority come first, and may use a reserve.
 * - A lane that runs nothing may always start one job. So no backlog stops another command, or a schedule.
 *
 * A pure state machine. The limits that hold across instances are enforced by the claims.
 */
export class Lanes {
	readonly #optionsOf: (operation: string) => LaneOptions;
	readonly #limits: Pick<Limits, 'jobConcurrency' | 'urgentJobReserve'>;
	readonly #lanes = new Map<string, Lane>();
	#paused: ReadonlySet<string> = new Set();
	#taken = 0;

	constructor(
		optionsOf: (operation: string) => LaneOptions,
		limits: Pick<Limits, 'jobConcurrency' | 'urgentJobReserve'>,
	) {
		this.#optionsOf = optionsOf;
		this.#limits = limits;
	}

	/** Replaces the paused lanes. @param names Such as `mailer.send`. */
	setPaused(names: readonly string[]): void {
		this.#paused = new Set(names);
	}

	/** Notes that a job is in line. */
	open({ operation, priority }: Line, place: number): void {
		const lane = this.#laneOf(operation);
		lane.heads[priority] = earlier(lane.heads[priority], { place, entry: 0 });
		lane.isSaturated = false;
	}

	/** Notes how many jobs of a lane hold a slot in all instances. */
	observe(operation: string, started: number): void {
		const lane = this.#laneOf(operation);
		lane.isSaturated = started >= (lane.options.concurrency ?? Infinity);
		lane.memory = { group: lane.memory.group };
	}

	/** The first place at which a job of a line may be; `undefined` if none is known. */
	headOf({ operation, priority }: Line): number | undefined {
		return this.#lanes.get(operation)?.heads[priority]?.place;
	}

	/** Whether the next `plan` can ask for jobs of a line. @param nowMs The monotonic clock. */
	isNext({ operation, priority }: Line, nowMs: number): boolean {
		const lane = this.#laneOf(operation);
		const isOpen = this.#isOpen(lane) && lane.waitsUntilMs <= nowMs;
		return isOpen && lane.heads[priority] !== undefined && this.#room(lane, priority) > 0;
	}

	/** How many new jobs may start here without a claim: none if they would pass others, or if the lane has limits. */
	roomWithoutClaim({ operation, priority }: Line): number {
		const lane = this.#laneOf(operation);
		const hasLine = (lane.heads.normal ?? lane.heads[priority]) !== undefined;
		if (hasLine || this.#paused.has(lane.name) || isLimited(lane.options)) return 0;
		return this.#room(lane, priority);
	}

	/** Reserves the free slots for the lines that have jobs. @param nowMs The monotonic clock. */
	plan(nowMs: number): readonly ClaimRequest[] {
		const lanes = this.#open()
			.filter(({ waitsUntilMs }) => waitsUntilMs <= nowMs)
			.sort((left, right) => takenBy(left) - takenBy(right));
		return priorities.flatMap((priority) =>
			lanes.flatMap((lane) => {
				const { operation, options, memory, heads } = lane;
				const [from, count] = [
					heads[priority],
					Math.min(this.#room(lane, priority), jobLimits.turnSize),
				];
				if (from === undefined || count === 0) return [];
				// Jobs that are announced during the claim set it again.
				heads[priority] = undefined;
				this.take({ operation, priority }, count);
				return [{ operation, priority, count, from, options, memory }];
			}),
		);
	}

	/** Takes the result of a request. Each of its jobs keeps a slot until `free`. */
	settle(request: ClaimRequest, claim: Claim, nowMs: number): void {
		const lane = this.#laneOf(request.operation);
		const { heads } = lane;
		this.take(request, claim.jobs.length - request.count);
		heads[request.priority] = earlier(heads[request.priority], claim.rest);
		lane.memory = { ...lane.memory, ...claim.memory };
		lane.isSaturated = claim.isSaturated === true;
		lane.waitsUntilMs = Math.max(lane.waitsUntilMs, nowMs + (claim.waitMs ?? 0));
	}

	/** The time until `plan` has a request; `Infinity` if only the end of a job, or a new one, can change that. */
	waitMs(nowMs: number): number {
		const hasRequest = (lane: Lane): boolean =>
			priorities.some((one) => lane.heads[one] !== undefined && this.#room(lane, one) > 0);
		const times = this.#open()
			.filter(hasRequest)
			.map(({ waitsUntilMs }) => waitsUntilMs);
		return Math.max(0, Math.min(...times) - nowMs);
	}

	take({ operation, priority }: Line, count: number): void {
		this.#laneOf(operation).taken[priority] += count;
		this.#taken += count;
	}

	/** Called when the handler of a job has returned. */
	free(line: Line): void {
		this.take(line, -1);
	}

	/** Called when the end of a job is about to be recorded, which makes room in its lane for all instances. */
	relieve(operation: string): void {
		this.#laneOf(operation).isSaturated = false;
	}

	#open(): Lane[] {
		return [...this.#lanes.values()].filter((lane) => this.#isOpen(lane));
	}

	#isOpen({ name, isSaturated }: Lane): boolean {
		return !isSaturated && !this.#paused.has(name);
	}

	#room(lane: Lane, priority: Priority): number {
		const { jobConcurrency, urgentJobReserve } = this.#limits;
		const reserve = priority === 'normal' ? urgentJobReserve : 0;
		const share = lane.options.concurrency ?? Math.ceil(jobConcurrency / 2);
		const room = Math.min(
			jobConcurrency + reserve - this.#taken,
			share + reserve - takenBy(lane),
			share - lane.taken[priority],
		);
		return Math.max(room, takenBy(lane) === 0 ? 1 : 0);
	}

	#laneOf(operation: string): Lane {
		const known = this.#lanes.get(operation);
		if (known !== undefined) return known;
		const lane: Lane = {
			operation,
			name: laneNameOf(operation),
			options: this.#optionsOf(operation),
			taken: { normal: 0, background: 0 },
			heads: { normal: undefined, background: undefined },
			memory: {},
			isSaturated: false,
			waitsUntilMs: -Infinity,
		};
		this.#lanes.set(operation, lane);
		return lane;
	}
}

/** Whether the jobs of all instances count against a limit of a lane. */
export function isLimited(options: LaneOptions): boolean {
	return hasConcurrency(options) || options.perSecond !== undefined;
}

export function hasConcurrency({ concurrency, concurrencyPerGroup }: LaneOptions): boolean {
	return (concurrency ?? concurrencyPerGroup) !== undefined;
}

function takenBy({ taken }: Lane): number {
	return taken.normal + taken.background;
}

export function earlier(
	left: Position | undefined,
	right: Position | undefined,
): Position | undefined {
	if (left === undefined || right === undefined) return left ?? right;
	return (left.place - right.place || left.entry - right.entry) <= 0 ? left : right;
}
