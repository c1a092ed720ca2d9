import { isDeclaredError } from '../contract/declared-error.ts';
import { type Effect, isFlotillaError } from '../errors/flotilla-error.ts';
import type { AtomicCalls } from './atomic-calls.ts';

/** The life of a command: for each state, the effect of a failure in it, and the events that leave it. */
const states = {
	/** The handler runs, and has no transaction. */
	running: { effect: 'none', on: { begin: 'pending', collect: 'collecting' } },
	/** `atomic` collects the votes of the commands that the handler calls. */
	collecting: { effect: 'none', on: { collected: 'running' } },
	/** Its transaction or its request to another process is in flight, or the outcome was lost. */
	pending: { effect: 'unknown', on: { commit: 'committed', rollBack: 'running' } },
	/** Its effect and its response are durable. */
	committed: { effect: 'done', on: { delegate: 'delegated' } },
	/** It has committed the start of stored work, which will record the response. */
	delegated: { effect: 'unknown', on: {} },
	/** A journal replays the handler, or runs one of its steps. Transactions belong to the journal. */
	journaled: { effect: 'unknown', on: { orchestrate: 'betweenSteps' } },
	/** The code around the steps of a journal. It runs again for each attempt, so it must have no effect. */
	betweenSteps: { effect: 'unknown', on: {} },
} as const;

/** A state in the life of a command. */
export type CommandState = keyof typeof states;

/** An event in the life of a command. */
export type CommandEvent = {
	[State in CommandState]: keyof (typeof states)[State]['on'];
}[CommandState];

const stateWithEffect = { none: 'running', unknown: 'pending', done: 'committed' } as const;

/**
 * How much is known about the doings of a running handler. The platform cannot see a `fetch` or a written file.
 *
 * - `starting`: it has not awaited anything yet, and has not used the platform.
 * - `direct`: it has used the platform, and only before it first awaited anything.
 * - `free`: it has had the time to do anything.
 */
type Conduct = 'starting' | 'direct' | 'free';

/** The state of one command. It decides what the handler may do next, and the effect of its errors. */
export class CommandLife {
	#state: CommandState;
	/** Its runs of `atomic`. All but the last were aborted. */
	#atomics: readonly AtomicCalls[] | undefined = undefined;
	/** Where the response comes from: the handler, the record of an earlier attempt, or the work to which this call was delegated. */
	source: 'handler' | 'record' | 'delegate' = 'handler';
	/** The number of effects outside of its transaction that happened, may have, or are in flight. */
	externalEffects = 0;
	/** Names a resource that it has requested and that ends with the call, such as `lock`. */
	scopedResource: string | undefined = undefined;
	/** Settles with its latest transaction. */
	transaction: Promise<unknown> | undefined = undefined;
	/** The output as its schema copied it for the record, which saves a second validation. */
	checkedOutput: { readonly value: unknown } | undefined = undefined;
	/** Whether the caller has a response or an error. Later failures reach nobody. */
	hasResponded = false;
	/** The effect that its error has stated, once it has failed. Work that its handler left behind must not contradict it. */
	failedWith: Effect | undefined = undefined;
	/** The error with which its latest transaction was rolled back. */
	rolledBackBy: unknown = undefined;
	/** Fails the attempt of a saga. Set while the state is `betweenSteps`. */
	onMisuse: ((error: Error) => void) | undefined = undefined;
	/** `undefined` unless its handler is running, as opposed to the middleware around it. */
	#conduct: Conduct | undefined = undefined;
	#hasAwaited = false;

	/** Whether a journal replays its code. */
	readonly isJournaled: boolean;

	constructor(initial: 'running' | 'journaled') {
		this.#state = initial;
		this.isJournaled = initial === 'journaled';
	}

	get state(): CommandState {
		return this.#state;
	}

	/** The effect of the command's transaction, if it failed now. */
	get effect(): Effect {
		return states[this.#state].effect;
	}

	/** Takes the commands that the handler calls while the state is `collecting`, and rejects those that it left behind. */
	get atomic(): AtomicCalls | undefined {
		const enclosing = this.#atomics?.find((one) => one.isInside);
		return enclosing ?? (this.#state === 'collecting' ? this.#atomics?.at(-1) : undefined);
	}

	get isInHandler(): boolean {
		return this.#conduct !== undefined;
	}

	/** Calls the handler. `leaveHandler` follows when it has ended. */
	enterHandler<Input, Call>(
		handler: (input: Input, call: Call) => unknown,
		input: Input,
		call: Call,
	): unknown {
		[this.#conduct, this.#hasAwaited] = ['starting', false];
		const result = handler(input, call);
		this.#hasAwaited = true;
		return result;
	}

	/** Notes that the handler begins a call, a read, a transaction or the like. */
	usePlatform(): void {
		if (this.#conduct !== undefined) this.#conduct = this.#hasAwaited ? 'free' : 'direct';
	}

	/**
	 * Counts whatever the handler may have done on its own as an effect, unless all it did was to wait for the platform, which has
	 * failed. A declared error is its own word that nothing has happened.
	 */
	leaveHandler(end: 'returned' | 'declared' | { readonly error: unknown }): void {
		const isKnown = end === 'declared' || (end !== 'returned' && this.#isOnlyOutcome(end.error));
		if (!isKnown) this.externalEffects++;
		this.#conduct = undefined;
	}

	#isOnlyOutcome(error: unknown): boolean {
		const isOfTransaction = error !== undefined && error === this.rolledBackBy;
		return (
			this.#conduct === 'direct' &&
			(isOfTransaction || isFlotillaError(error) || isDeclaredError(error))
		);
	}

	/** Changes the state. An event that does not leave the current state is ignored: a handler may not have awaited its cause. */
	on(event: CommandEvent): void {
		const next: Partial<Record<CommandEvent, CommandState>> = states[this.#state].on;
		this.#state = next[event] ?? this.#state;
	}

	/** The event `collect`, with the receiver of the votes. */
	collect(atomic: AtomicCalls): void {
		this.#atomics = [...(this.#atomics ?? []), atomic];
		this.on('collect');
	}

	/** Notes that the caller has its response, or an error with this effect. */
	end(failedWith: Effect | undefined): void {
		this.hasResponded = true;
		this.failedWith = failedWith;
	}

	/** Adopts an outcome that was decided elsewhere: by an earlier attempt, a concurrent one, or another process. */
	adopt(effect: Effect): void {
		this.#state = stateWithEffect[effect];
	}
}
