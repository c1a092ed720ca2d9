import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks';
import type { FaultName } from 'flotilla/engine';
import { Chance } from './chance.ts';
import { FaultDecisions, type FaultRecord } from './fault-decisions.ts';
import { type Owner, type Scheduled, Scheduler } from './scheduler.ts';
import { Trace, type Traced } from './trace.ts';

/** A process on a simulated machine, from its start to its end. */
export interface SimulatedProcess extends Owner {
	/** The kernel of its run. */
	readonly kernel: Kernel;
	/** The name of the machine, such as `orders-2`, which is also its address. */
	readonly machine: string;
	/** Unique in the run: every restart has a new number. */
	readonly incarnation: number;
	/** The clock of the machine: milliseconds since 1970. */
	wallMs(): number;
	/** The clock of the machine: milliseconds since its start. Never goes back. */
	monotonicMs(): number;
	/** Converts a duration on the machine's clock to virtual time. */
	trueDelayMs(ownMs: number): number;
	/** Random numbers for the code of the process. */
	readonly random: { next(): number; uint32(): number };
}

/** How a process ends, from the view of its peers. */
export type Death =
	/** The operating system resets its connections. */
	| 'crash'
	/** Its peers get no notice. After the machine has restarted, it resets their connections. */
	| 'power-loss';

export interface KernelOptions {
	readonly seed: number;
	readonly weights: ReadonlyMap<FaultName, number>;
	/** All faults of the simulation, also those without a weight in this run. */
	readonly selected?: readonly FaultName[] | undefined;
	/** The ids of the only faults that may strike. */
	readonly only?: ReadonlySet<string> | undefined;
	/** The maximum number of trace entries with descriptions. */
	readonly entries: number;
}

/** A `setTimeout` of a process. */
export interface Timeout {
	readonly delayMs: number;
	/** When it has first fired, in virtual time. */
	firedMs?: number;
	/** Whether it is still due at its first time: it was not cleared or refreshed, and its process lives. */
	isPending(): boolean;
	/** Makes a pending timer fire now. */
	expire(): void;
	/** Makes the intervals of its process tick now, as they would before it is due. */
	tickIntervals(): void;
	/** The delays of the pending timeouts of its process. */
	pendingDelaysMs(): readonly number[];
}

/** A callback for the end of an event. */
interface Ending {
	readonly process: SimulatedProcess;
	readonly run: () => void;
}

const currentProcess = new AsyncLocalStorage<SimulatedProcess>();

/** Returns the simulated process whose code is running; `undefined` for other code. */
export function runningProcess(): SimulatedProcess | undefined {
	return currentProcess.getStore();
}

/** Runs `work` as code of a simulated process, without the async context of the caller. */
export function runAs<T>(process: SimulatedProcess, work: () => T): T {
	return scopeOf(process).runInAsyncScope(work);
}

/**
 * Cached, because entering an existing scope takes a tenth of the time of `AsyncLocalStorage.run`.
 */
const scopes = new WeakMap<SimulatedProcess, AsyncResource>();

/** Hides the async context of the caller from a process that it starts. */
const outside = new AsyncResource('simulation');

function scopeOf(process: SimulatedProcess): AsyncResource {
	const known = scopes.get(process);
	if (known !== undefined) return known;
	const scope = outside.runInAsyncScope(() =>
		currentProcess.run(process, () => new AsyncResource('process')),
	);
	scopes.set(process, scope);
	return scope;
}

/** Runs `work` outside of all simulated processes, for the simulator itself. */
export function runOutside<T>(work: () => T): T {
	return currentProcess.exit(work);
}

/** The time, order, randomness, faults and trace of one run. All simulated devices use it. */
export class Kernel {
	readonly seed: number;
	readonly chance: Chance;
	readonly trace: Trace;
	readonly faults: FaultDecisions;
	/** The wall clock of every machine at the start of a run, before errors of the clock. */
	startWallMs: number = Date.UTC(2026, 0, 1);
	/** How far all wall clocks have skipped ahead of virtual time, in milliseconds. */
	skippedMs = 0;
	/** Whether monotonic clocks skip too. The time of a replicated database follows those. */
	skipsMonotonic = false;
	/** How often code has called `Math.random` or `randomInt`. */
	randomNumbers = 0;
	/** How often it has drawn anything, also ids and bytes. */
	randomDraws = 0;
	/** Gets the result of each of those draws. */
	onDraw: ((value: unknown) => void) | undefined;
	/** Gets each `setTimeout` of a process. */
	onTimeout: ((timeout: Timeout) => void) | undefined;
	readonly #scheduler: Scheduler;
	#eventMachine = 'world';
	#endings: Ending[] = [];

	constructor({ seed, weights, selected, only, entries }: KernelOptions) {
		this.seed = seed;
		this.chance = new Chance(seed);
		this.trace = new Trace({ entries });
		const priorities = this.chance.stream('order of simultaneous events');
		this.#scheduler = new Scheduler(() => priorities.uint32());
		this.faults = new FaultDecisions({
			chance: this.chance,
			weights,
			selected,
			only,
			nowMs: () => this.nowMs,
			struck: (record) => this.#struck(record),
		});
	}

	/** Virtual time since the start of the run, in milliseconds, to the microsecond. */
	get nowMs(): number {
		return this.#scheduler.nowMs;
	}

	/** The machine of the last event, or `world`. Its microtasks may still be running. */
	get eventMachine(): string {
		return this.#eventMachine;
	}

	/** Runs the events that a paused process has missed. */
	resumed(process: SimulatedProcess): void {
		this.#scheduler.resumed(process);
	}

	/** The time of the next event; `undefined` if there is none. */
	get nextMs(): number | undefined {
		return this.#scheduler.nextMs;
	}

	/**
	 * Schedules an event. No other event runs between its start and the end of its microtasks. The
	 * event is traced when it runs.
	 *
	 * @param delayMs The delay in virtual time; a negative delay counts as 0.
	 * @param process The process of the event. The event is dropped if the process dies, and
	 * postponed while it is paused. `undefined` for events of the world.
	 * @param kind The kind for the trace, such as `timer` or `message`.
	 * @param digest The part that goes into the hash of the trace.
	 * @param describe Describes the event. Without it, the event is only part of the hash.
	 */
	after(
		delayMs: number,
		process: SimulatedProcess | undefined,
		kind: string,
		digest: Traced,
		run: () => void,
		describe?: () => string,
	): Scheduled {
		return this.#scheduler.schedule(delayMs, process, () => {
			this.#eventMachine = process?.machine ?? 'world';
			this.trace.record(this.nowMs, this.#eventMachine, kind, digest, describe);
			if (process === undefined) run();
			else runAs(process, run);
		});
	}

	/** Adds an event to the trace that happens now. */
	note(machine: string, kind: string, digest: Traced, describe?: () => string): void {
		this.trace.record(this.nowMs, machine, kind, digest, describe);
	}

	/** Runs the next event, without its microtasks. @returns Whether there was one. */
	step(): boolean {
		const run = this.#scheduler.next();
		run?.();
		return run !== undefined;
	}

	/** Calls `run` after the current event and all of its microtasks. */
	atEndOfEvent(process: SimulatedProcess, run: () => void): void {
		this.#endings.push({ process, run });
	}

	/**
	 * Runs the callbacks for the end of the event. Call it when no microtasks are left. The callbacks
	 * may queue microtasks, so drain them and call it again. @returns Whether there were callbacks.
	 */
	endEvent(): boolean {
		if (this.#endings.length === 0) return false;
		const endings = this.#endings;
		this.#endings = [];
		for (const { process, run } of endings) if (process.alive) runAs(process, run);
		return true;
	}

	#struck({ id, text }: FaultRecord): void {
		this.note('world', 'fault', id, () => text);
	}
}
