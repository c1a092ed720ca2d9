import type { Effect } from '../errors/flotilla-error.ts';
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
	/** It has committed the start of a saga, which will record the response. */
	delegated: { effect: 'unknown', on: {} },
	/** A saga runs the handler or one of its steps. Transactions belong to the journal. */
	inSaga: { effect: 'unknown', on: { orchestrate: 'betweenSteps' } },
	/** The code of a saga around its steps. It runs again for each attempt, so it must have no effect. */
	betweenSteps: { effect: 'unknown', on: {} },
} as const;

/** A state in the life of a command. */
export type CommandState = keyof typeof states;

/** An event in the life of a command. */
export type CommandEvent = {
	[State in CommandState]: keyof (typeof states)[State]['on'];
}[CommandState];

const stateWithEffect = { none: 'running', unknown: 'pending', done: 'committed' } as const;

/** The state of one command. It decides what the handler may do next, and the effect of its errors. */
export class CommandLife {
	#state: CommandState;
	/** Its runs of `atomic`. All but the last were aborted. */
	#atomics: readonly AtomicCalls[] | undefined = undefined;
	/** Where the response comes from: the handler, the record of an earlier attempt, or a saga that this call started. */
	source: 'handler' | 'record' | 'saga' = 'handler';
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
	/** Whether its handler is running, as opposed to the middleware around it. */
	isInHandler = false;

	constructor(initial: 'running' | 'inSaga') {
		this.#state = initial;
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
