import { type HandlerRun, hasEffect, type RecordedTransaction } from '../recording/records.ts';
import type { WorkloadWorld } from '../workload/workload-world.ts';
import type { ReferenceMachine } from './reference-machine.ts';
import { changesBetween, type RowChange, type Rows, type Tables } from './tables.ts';

/** One transaction or delivery that was let through, with all that has followed at once. */
export interface Step {
	/** The number of the request that has caused it. */
	readonly request: number;
	readonly run: HandlerRun;
	readonly transactions: readonly RecordedTransaction[];
	readonly changes: readonly RowChange[];
	/** Whether it has committed anything, even a value that was there already. */
	readonly hasEffect: boolean;
	/** The number of its turn, if other work was waiting too. */
	readonly contestedTurn: number | undefined;
}

/** An undeclared error of a handler. */
export interface Thrown {
	readonly run: HandlerRun | undefined;
	/** Absent if the scenario expects the error, or a guessed response explains it. */
	readonly message: string | undefined;
}

export interface Dispatch {
	/** Default: all requests. */
	readonly request?: number;
	/** Default: it dispatches until no work is left. */
	readonly until?: () => boolean;
	/** How long it waits in all for work that is in progress, in virtual milliseconds. */
	readonly patienceMs: number;
}

/** A transaction or a delivery that waits for its turn. */
interface Waiting {
	readonly request: number;
	readonly name: string;
	/** Absent for a delivery. */
	readonly run: HandlerRun | undefined;
	/** The number of turns before it has arrived; `Infinity` if it is postponed. */
	turn: number;
	readonly release: () => void;
}

/** The process does all that needs no timer within microseconds. */
const TICK_MS = 1;
const TICK_MAX_MS = 200;
/** More turns of one execution are taken for work that never ends. */
const TURNS_MAX = 300;

/**
 * Holds back each transaction of a handler and each delivery of an event, and lets them through one at a time. The platform
 * does everything else as it always does. A dispatcher serves one execution.
 */
export class Dispatcher {
	readonly steps: Step[] = [];
	readonly runs: HandlerRun[] = [];
	thrown: Thrown | undefined;
	/** The request that has begun or had a turn last. It owns the work of any new trace, such as a saga that it has woken. */
	current = 0;
	/** The earliest time at which a timer was going to be due, after any step. */
	firstTimerMs: number = Infinity;
	/** The work whose turn has this number waits until no other does. */
	postponedTurn: number | undefined;
	/** The number of steps before that work. */
	postponedTo = 0;

	readonly #host: WorkloadWorld;
	readonly #tables: Tables;
	readonly #requestsByTrace = new Map<string, number>();
	readonly #seen = new WeakSet<RecordedTransaction>();
	#waiting: Waiting[] = [];
	/** The runs before this index have died with their process. */
	#firstLiving = 0;
	#turns = 0;
	#rows: Rows;

	/** @param rows Those at the beginning of the execution. */
	constructor(host: WorkloadWorld, tables: Tables, rows: Rows) {
		this.#host = host;
		this.#tables = tables;
		this.#rows = rows;
	}

	/** Takes over the process. @param fetch See `MachineHooks`. */
	attach(
		machine: ReferenceMachine,
		fetch: (send: () => Promise<Response>) => Promise<Response>,
	): void {
		const { recording } = this.#host;
		recording.onRun = (run) => {
			this.runs.push(run);
			this.requestOf(run);
		};
		recording.onBegin = (run) =>
			recording.scope.site !== undefined || isBeforeStep(run)
				? this.#hold(this.requestOf(run), run.name, run)
				: undefined;
		machine.hooks = {
			fetch,
			beforeDelivery: (name, context) => {
				const [, request = this.current] =
					this.#requestsByTrace.entries().find(([traceId]) => context.includes(traceId)) ?? [];
				return this.#hold(request, name);
			},
			threw: (run, message) => {
				// An error passes through each caller, and the platform may raise it before any handler has run.
				if (this.thrown?.message === undefined || this.thrown.run === undefined)
					this.thrown = { run: run ?? this.thrown?.run, message: message ?? this.thrown?.message };
			},
		};
	}

	requestOf({ traceId }: HandlerRun): number {
		return this.#requestsByTrace.getOrInsert(traceId, this.current);
	}

	/** Call it when the process is about to be replaced. */
	abandon(): void {
		this.#waiting = [];
		this.#firstLiving = this.runs.length;
	}

	/** Lets work through in the order of its arrival. @returns Whether it has got as far as it should. */
	async dispatch({ request, until, patienceMs }: Dispatch): Promise<boolean> {
		await this.#settle();
		for (let waitedMs = 0; this.thrown === undefined && this.#turns < TURNS_MAX;) {
			if (until?.()) return true;
			const usual = this.#nextOf(request);
			if (usual !== undefined && this.#turns === this.postponedTurn) usual.turn = Infinity;
			const next = this.#nextOf(request);
			if (next !== undefined) await this.#release(next);
			else if (!this.#isBusy(request)) return until === undefined;
			else if (waitedMs >= patienceMs) return false;
			else {
				const ms = Math.min(TICK_MS + waitedMs, TICK_MAX_MS);
				waitedMs += ms;
				await this.#host.world.sleep(ms);
			}
		}
		return false;
	}

	#hold(request: number, name: string, run?: HandlerRun): Promise<void> {
		return new Promise((release) =>
			this.#waiting.push({ request, name, run, turn: this.#turns, release }),
		);
	}

	/** Within a turn, the order of arrival depends on the seed. */
	#nextOf(request: number | undefined): Waiting | undefined {
		return this.#waiting
			.filter((one) => request === undefined || one.request === request)
			.sort(
				(left, right) =>
					left.turn - right.turn || Number(left.name > right.name) - Number(left.name < right.name),
			)[0];
	}

	/** A handler may be waiting for a timer, a lock or an external server. */
	#isBusy(request: number | undefined): boolean {
		if (request === undefined && this.#tables.read().hasOpenWork) return true;
		return this.runs
			.slice(this.#firstLiving)
			.filter((run) => request === undefined || this.requestOf(run) === request)
			.some(({ end, isSaga, isDelegated }) => end === undefined && !isSaga && !isDelegated);
	}

	async #release(waiting: Waiting): Promise<void> {
		const { request } = waiting;
		this.#waiting.splice(this.#waiting.indexOf(waiting), 1);
		const contestedTurn = this.#waiting.length > 0 ? this.#turns : undefined;
		if (waiting.turn === Infinity) this.postponedTo = this.steps.length;
		this.#turns++;
		this.current = request;
		waiting.release();
		await this.#settle();

		const transactions = this.runs
			.flatMap((run) => run.transactions)
			.filter((one) => !this.#seen.has(one) && isOfApp(one));
		for (const transaction of transactions) this.#seen.add(transaction);
		const { rows, timers } = this.#tables.read();
		const { dueMs = Infinity } = timers.find((timer) => timer.dueMs > Date.now()) ?? {};
		this.firstTimerMs = Math.min(this.firstTimerMs, dueMs);
		const changes = changesBetween(this.#rows, rows);
		// An aggregate changes only the tables of the platform.
		const run = transactions[0]?.run ?? (changes.length > 0 ? waiting.run : undefined);
		if (run === undefined) return;
		this.#rows = rows;
		const effect = changes.length > 0 || transactions.some(hasEffect);
		this.steps.push({ request, run, transactions, changes, hasEffect: effect, contestedTurn });
	}

	async #settle(): Promise<void> {
		const { world, recording } = this.#host;
		for (let seen = -1, ticks = 0; seen !== recording.activity && ticks < TURNS_MAX; ticks++) {
			seen = recording.activity;
			await world.sleep(TICK_MS);
		}
	}
}

/** The platform opens the transaction of `s.tx` before it calls the function of the step. */
function isBeforeStep({ isSaga, actions }: HandlerRun): boolean {
	const last = actions.at(-1);
	return isSaga === true && last?.kind === 'step' && last.effects.length === 0;
}

/** Whether code of the app has run in a transaction, unlike in those for a journal or a lock. */
function isOfApp({ run, statements, actions }: RecordedTransaction): boolean {
	if (run?.kind === 'subscriber' || actions.length > 0) return true;
	return statements.some(({ shape }) => !shape.isPlatform);
}
