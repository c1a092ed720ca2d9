import { isDeclaredError, isFlotillaError } from 'flotilla';
import { type Action, type HandlerRun, hasEffect } from '../recording/records.ts';
import { isRetryable } from '../workload/callers.ts';
import { linked } from '../workload/script/links.ts';
import type { CallLink } from '../workload/script/script.ts';
import { shortNameOf, type Target } from '../workload/targets.ts';
import type { WorkloadWorld } from '../workload/workload-world.ts';
import { isCall, type ReferenceCall, type ReferenceRequest } from './counterexample.ts';
import { Dispatcher, type Step, type Thrown } from './dispatcher.ts';
import { ExternalResponses } from './external-responses.ts';
import type { Images, ReferenceMachine } from './reference-machine.ts';
import { type Content, changesBetween, type RowChange, Tables } from './tables.ts';

/** A moment at which no work is due. */
export interface State extends Content {
	readonly images: Images;
	readonly wallMs: number;
	/** The results of the calls so far, for links. */
	readonly outputs: ReadonlyMap<CallLink['call'], unknown>;
}

/** How some requests run. A number is the place of a request among them. */
export type Schedule =
	/** Each runs with all the work that it causes. The others are left out. */
	| { readonly kind: 'serial'; readonly order: readonly number[] }
	/** One of two is paused after some steps, while the other runs as far as it can. */
	| { readonly kind: 'preempted'; readonly first: number; readonly steps: number }
	/** The work that has one turn of a request comes after all its other work that can run. */
	| { readonly kind: 'postponed'; readonly turn: number }
	/** The process of one request crashes at a commit, from 1. Its caller retries. */
	| { readonly kind: 'crash'; readonly commit: number }
	/** The same when an external server has got one of its `Sent` requests, from 1. */
	| { readonly kind: 'crash'; readonly sent: number }
	/** Each transaction of one request is rolled back once, as after a conflict. */
	| { readonly kind: 'rerun' };

export interface Reply {
	/** A request that is left out counts as rejected. One that `fails` has met an error of the platform. */
	readonly status: 'succeeds' | 'is rejected' | 'waits' | 'fails';
	readonly value?: unknown;
	readonly code?: string;
}

/** A request to an external server that may change something there. */
export interface Sent {
	/** The number of the request that has caused it. */
	readonly request: number;
	readonly action: Action;
}

export interface Execution {
	readonly schedule: Schedule;
	readonly requests: readonly ReferenceRequest[];
	/** A wall time shortly before it, which is the same for all executions of these requests from one state. */
	readonly originMs: number;
	readonly replies: readonly Reply[];
	readonly steps: readonly Step[];
	readonly runs: readonly HandlerRun[];
	/** From its first state to its last. */
	readonly changes: readonly RowChange[];
	/** The number of steps before the paused or postponed work, or before the crash. */
	readonly resumedAt: number;
	/** Whether the paused request had responded before its pause. */
	readonly hadResponded: boolean;
	readonly sent: readonly Sent[];
	readonly thrown: Thrown | undefined;
	/** Whether all its work has ended, and no other timer has come due. Otherwise it cannot be compared. */
	readonly isComplete: boolean;
}

const PATIENCE_MS = 12_000;
/** A request that takes longer beside a paused one probably waits for its lock. */
const RIVAL_PATIENCE_MS = 300;
/** Longer than any poll of the platform for due work, and than the interval at which it saves cursors. */
const REST_MS = 1_100;
const RESTS_MAX = 3;
/** Enough for those rests. */
const APPROACH_MS = 10_000;
/** Each variant is this much later, so that times differ even in whole seconds. */
const SHIFT_MS = 1_237;
const ID_GAP = 100;
/** Each sequence gets a separate range, so that equal ids mean the same row. */
export const FIRST_ID = 7_000;
const ID_RANGE = 1_000;

/**
 * Runs requests on the real platform in a chosen order. A state is the image of each database and the time. To restore it,
 * a new process starts on those images, so nothing in memory has to be saved.
 */
export class ReferenceRun {
	/** The number of restored states so far. */
	restores = 0;

	readonly #host: WorkloadWorld;
	readonly #machine: ReferenceMachine;
	readonly #targets: ReadonlyMap<string, Target>;
	readonly #tables: Tables;
	readonly #responses: ExternalResponses;
	#outputs = new Map<CallLink['call'], unknown>();
	#dispatcher!: Dispatcher;
	/** The replies so far of the current execution. */
	#replies: Reply[] = [];
	#requests: readonly ReferenceRequest[] = [];

	constructor(host: WorkloadWorld, machine: ReferenceMachine, targets: readonly Target[]) {
		this.#host = host;
		this.#machine = machine;
		this.#targets = new Map(targets.map((target) => [shortNameOf(target.operation), target]));
		this.#tables = new Tables(machine);
		this.#responses = new ExternalResponses(host.recording);
	}

	get events(): number {
		return this.#machine.events;
	}

	get outputs(): State['outputs'] {
		return new Map(this.#outputs);
	}

	/** The id of the call whose work is running. */
	get currentCall(): number | undefined {
		const request = this.#requests[this.#dispatcher.current];
		return request && isCall(request) ? request.id : undefined;
	}

	isQuery({ operation }: ReferenceCall): boolean {
		return this.#targets.get(operation)?.operation.kind === 'query';
	}

	/** Waits for the work of the scenario's own calls. @returns `undefined` if that does not end. */
	async start(): Promise<State | undefined> {
		await this.#host.world.sleep(REST_MS);
		this.#begin([]);
		if (!(await this.rest())) return undefined;
		await this.#machine.restart({ idGapOf: (index) => FIRST_ID + index * ID_RANGE });
		this.#tables.forget('tables');
		return (await this.rest()) ? this.save() : undefined;
	}

	/** Call it after `rest`. */
	save(): State {
		const { outputs } = this;
		return { ...this.#tables.read(), images: this.#machine.images(), wallMs: Date.now(), outputs };
	}

	/** @param variant Each number has other times and other generated ids. Random values differ in any case. */
	async restore(state: State, variant = 0, rerunsTransactions = false): Promise<void> {
		this.restores++;
		this.#host.progressed();
		this.#host.recording.forget();
		this.#machine.setWallMs(state.wallMs + shiftOf(variant, state.wallMs, state));
		this.#outputs = new Map(state.outputs);
		const gaps = variant > 0 && { idGapOf: () => variant * ID_GAP };
		await this.#machine.restart({ images: state.images, rerunsTransactions, ...gaps });
		this.#tables.forget('rows');
	}

	/** Continues in a later state, as if another instance had got there. The process keeps its memory. */
	replace(state: State): void {
		this.#machine.setWallMs(Math.max(Date.now(), state.wallMs));
		this.#outputs = new Map(state.outputs);
		this.#machine.replace(state.images);
		this.#tables.forget('rows');
	}

	/** Replaces the process, and keeps its data. */
	async restart(): Promise<void> {
		this.#dispatcher.abandon();
		await this.#machine.restart({});
	}

	/** Lets time pass until nothing happens. @returns Whether all work has ended. */
	async rest(): Promise<boolean> {
		const { steps } = this.#dispatcher;
		this.#host.progressed();
		for (let rests = 0, seen = -1; seen !== steps.length && rests < RESTS_MAX; rests++) {
			seen = steps.length;
			await this.#host.world.sleep(REST_MS);
			if (!(await this.#drain())) return false;
		}
		return true;
	}

	/** Runs one request on the current state. Other timers may come due meanwhile. */
	async perform(request: ReferenceRequest): Promise<Execution> {
		this.#host.progressed();
		const { rows } = this.#begin([request]);
		this.#skipToTimer(0);
		const hasEnded = await this.#runInOrder([0]);
		return this.#ended({ kind: 'serial', order: [0] }, rows, hasEnded);
	}

	/** Moves the wall clock ahead, and runs the timers that come due. */
	async skip(ms: number): Promise<boolean> {
		this.#begin([]);
		this.#machine.setWallMs(Date.now() + ms);
		this.#machine.wake();
		return await this.rest();
	}

	/** Returns the state shortly before the timer among some requests, in which all earlier timers have run. */
	async approach(state: State, requests: readonly ReferenceRequest[]): Promise<State> {
		const index = timerOf(requests, state);
		const ms = (state.timers[index]?.dueMs ?? 0) - APPROACH_MS - state.wallMs;
		if (index <= 0 || ms <= 0) return state;
		await this.restore(state);
		return (await this.skip(ms)) ? this.save() : state;
	}

	/** @param variant From 1 on, it also waits for work that the platform would find only by polling. */
	async execute(
		state: State,
		requests: readonly ReferenceRequest[],
		{ schedule, variant }: { readonly schedule: Schedule; readonly variant: number },
	): Promise<Execution> {
		this.#begin(requests, state);
		await this.restore(state, variant, schedule.kind === 'rerun');
		const own = this.#skipToTimer(variant);
		const others = state.timers.filter((_, index) => index !== own);
		const pause = { resumedAt: 0, hadResponded: false };
		let hasEnded = await this.#follow(schedule, pause);
		const horizonMs = Math.min(
			others[0]?.dueMs ?? Infinity,
			this.#tables.read().timers[0]?.dueMs ?? Infinity,
			this.#dispatcher.firstTimerMs,
		);
		if (hasEnded && variant > 0) {
			await this.#host.world.sleep(Math.min(REST_MS, (horizonMs - Date.now()) / 2));
			hasEnded = await this.#drain();
		}
		// A short delay may run out in one schedule, and not in another.
		const isUndisturbed = Date.now() < horizonMs;
		const originMs = Math.max(state.wallMs, state.timers[own]?.dueMs ?? 0);
		return { ...this.#ended(schedule, state.rows, hasEnded && isUndisturbed), ...pause, originMs };
	}

	#begin(requests: readonly ReferenceRequest[], content: Content = this.#tables.read()): Content {
		this.#requests = requests;
		this.#replies = requests.map(() => ({ status: 'is rejected' }));
		const dispatcher = new Dispatcher(this.#host, this.#tables, content.rows);
		this.#dispatcher = dispatcher;
		this.#responses.begin();
		dispatcher.attach(this.#machine, (send) =>
			this.#responses.respond(send, (run) => requests[dispatcher.requestOf(run)]),
		);
		return content;
	}

	#ended(schedule: Schedule, rows: Content['rows'], hasEnded: boolean): Execution {
		const { steps, runs, thrown } = this.#dispatcher;
		const replies = [...this.#replies];
		return {
			schedule,
			requests: this.#requests,
			originMs: Date.now(),
			replies,
			steps: [...steps],
			runs: [...runs],
			changes: changesBetween(rows, this.#tables.read().rows),
			resumedAt: 0,
			hadResponded: false,
			sent: runs
				.flatMap(({ actions }) => actions)
				.filter((action) => isUnsafe(action) && !this.#responses.unsent.has(action))
				.map((action) => ({ request: this.#dispatcher.requestOf(action.run), action })),
			thrown,
			isComplete: hasEnded && replies.every(({ status }) => status !== 'fails'),
		};
	}

	/**
	 * The process does not notice the new time yet, so a call can still come before the timer.
	 *
	 * @returns The place of the timer among all; -1 if no request has one.
	 */
	#skipToTimer(variant: number): number {
		const { timers } = this.#tables.read();
		const index = timerOf(this.#requests, { timers });
		const dueMs = timers[index]?.dueMs;
		if (dueMs === undefined) return index;
		const shiftMs = shiftOf(variant, dueMs, { timers: timers.slice(index + 1) });
		this.#machine.setWallMs(Math.max(Date.now(), dueMs + 1 + shiftMs));
		return index;
	}

	#follow(schedule: Schedule, pause: Pause): Promise<boolean> {
		if (schedule.kind === 'preempted') return this.#preempt(schedule, pause);
		if (schedule.kind === 'postponed') return this.#postpone(schedule.turn, pause);
		if (schedule.kind === 'crash') return this.#crash(schedule, pause);
		return this.#runInOrder(schedule.kind === 'serial' ? schedule.order : [0]);
	}

	async #runInOrder(order: readonly number[]): Promise<boolean> {
		for (const number of order) if (!this.#send(number) || !(await this.#drain())) return false;
		return true;
	}

	async #preempt(
		{ first, steps }: Extract<Schedule, { kind: 'preempted' }>,
		pause: Pause,
	): Promise<boolean> {
		const dispatcher = this.#dispatcher;
		const until = (): boolean => dispatcher.steps.length >= steps;
		if (!this.#send(first) || !(await dispatcher.dispatch({ until, patienceMs: PATIENCE_MS })))
			return false;
		pause.hadResponded = this.#replies[first]?.status !== 'waits';
		if (!this.#send(1 - first)) return false;
		await dispatcher.dispatch({ request: 1 - first, patienceMs: RIVAL_PATIENCE_MS });
		pause.resumedAt = dispatcher.steps.length;
		await dispatcher.dispatch({ request: first, patienceMs: 0 });
		return await this.#drain();
	}

	async #postpone(turn: number, pause: Pause): Promise<boolean> {
		this.#dispatcher.postponedTurn = turn;
		const hasEnded = await this.#runInOrder([0]);
		pause.resumedAt = this.#dispatcher.postponedTo;
		return hasEnded;
	}

	async #crash(schedule: Extract<Schedule, { kind: 'crash' }>, pause: Pause): Promise<boolean> {
		const [{ recording }, responses] = [this.#host, this.#responses];
		let left = 'commit' in schedule ? schedule.commit : schedule.sent;
		let isAnswered = false;
		const count = (): void => {
			if (--left !== 0) return;
			isAnswered = this.#replies[0]?.status !== 'waits';
			this.#machine.freeze();
			responses.isCutOff = true;
		};
		if ('commit' in schedule)
			recording.onCommit = (transaction) => {
				if (transaction.run !== undefined && hasEffect(transaction)) count();
			};
		else
			responses.onSent = (action) => {
				if (isUnsafe(action)) count();
			};
		const until = (): boolean => left <= 0;
		const hasCrashed =
			this.#send(0) && (await this.#dispatcher.dispatch({ until, patienceMs: PATIENCE_MS }));
		recording.onCommit = undefined;
		responses.onSent = undefined;
		responses.isCutOff = false;
		if (!hasCrashed) return false;
		pause.resumedAt = this.#dispatcher.steps.length;
		await this.restart();
		return isAnswered ? await this.#drain() : await this.#runInOrder([0]);
	}

	#drain(): Promise<boolean> {
		return this.#dispatcher.dispatch({ patienceMs: PATIENCE_MS });
	}

	/** Begins a request. @returns `false` if it needs an id that no response has had. */
	#send(number: number): boolean {
		const request = this.#requests[number] as ReferenceRequest;
		const [replies, outputs] = [this.#replies, this.#outputs];
		this.#dispatcher.current = number;
		if (!isCall(request)) {
			replies[number] = { status: 'succeeds' };
			this.#machine.wake();
			return true;
		}
		const { id, operation, idempotencyKey, links = [] } = request;
		if (links.some(({ call }) => outputs.get(call) === undefined)) return false;
		const { input, principal } = linked(request, outputs);
		const target = this.#targets.get(operation) as Target;
		replies[number] = { status: 'waits' };
		this.#machine.call({ target, input, principal, idempotencyKey }).then(
			(value) => {
				replies[number] = { status: 'succeeds', value };
				outputs.set(id, value);
			},
			(error) => {
				replies[number] = replyOf(error);
			},
		);
		return true;
	}
}

type Pause = { -readonly [Name in 'resumedAt' | 'hadResponded']: Execution[Name] };

/** The place of the timer that one of some requests waits for; -1 if none does. */
function timerOf(
	requests: readonly ReferenceRequest[],
	{ timers }: Pick<Content, 'timers'>,
): number {
	return timers.findIndex(({ command }) =>
		requests.some((request) => !isCall(request) && request.timer === command),
	);
}

/** Stays well before the next timer. */
function shiftOf(variant: number, nowMs: number, { timers }: Pick<Content, 'timers'>): number {
	const gapMs = (timers[0]?.dueMs ?? Infinity) - nowMs;
	return variant ** 2 * Math.max(0, Math.min(SHIFT_MS, Math.floor(gapMs / 20)));
}

function isUnsafe({ kind, target }: Action): boolean {
	return kind === 'fetch' && /^(?:POST|PUT|PATCH|DELETE) /.test(target);
}

function replyOf(error: unknown): Reply {
	if (isDeclaredError(error)) return { status: 'is rejected', code: error.code, value: error.data };
	if (!isFlotillaError(error)) return { status: 'fails' };
	const { code, effect } = error;
	return { status: effect === 'none' && !isRetryable(code) ? 'is rejected' : 'fails', code };
}
