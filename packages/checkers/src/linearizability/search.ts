import type { Operation } from '../history/operation.ts';
import { type AnyModel, rejected } from '../models/model.ts';
import { Configurations } from './configurations.ts';
import { type Event, eventsOf } from './events.ts';
import { type Plan, planOf } from './plan.ts';
import { States } from './states.ts';

/** How many of the furthest dead ends are kept. */
const DEAD_ENDS_KEPT = 3;

/** The memory of an interned state: the object, its entry in the tables, and some text. */
const STATE_BYTES = 160;

/** The memory that all searches of one check share. An estimate, within a factor of two. */
export interface Memory {
	usedBytes: number;
	readonly limitBytes: number;
}

/**
 * A point at which the search got stuck: the operations that had taken effect, in order, and the
 * state.
 */
export interface DeadEnd {
	/** The indexes of the operations. */
	readonly order: readonly number[];
	readonly state: unknown;
}

export type SearchResult = 'in progress' | 'linearizable' | 'refuted' | 'out of memory';

/**
 * A return of an operation that has not taken effect yet: the search must choose the next effect.
 */
interface Choice {
	readonly event: number;
	/** The position in `Configurations` of the state and the effects. */
	readonly place: number;
	/** The number of operations that had taken effect. */
	readonly orderLength: number;
	/** The candidate to try next. */
	next: number;
	hasLedOn: boolean;
}

/**
 * Searches for an order of operations that explains the responses of one object: just-in-time
 * linearization with a cache of configurations (Lowe, "Testing for linearizability", 2017). It
 * processes calls and returns in order of time. When an operation returns that has not taken effect
 * yet, the search applies the open operations in turn until that one has.
 *
 * Each open operation is a bit. Operations of unknown outcome have their own bit, because they stay
 * open forever; the others share slots. The search can run in slices, so that several take turns.
 */
export class Search {
	readonly operations: readonly Operation[];
	readonly events: readonly Event[];
	readonly #model: AnyModel;
	readonly #memory: Memory;
	readonly #plan: Plan;

	readonly #states: States;
	#visited: Configurations;
	#countedBytes = 0;

	/** The next event. */
	#event = 0;
	#state: number;
	/** The open operations that have taken effect, as bits. */
	readonly #done: Uint32Array;
	/** The last operation in each slot, or -1. */
	readonly #slots: Int32Array;
	/** All operations that have taken effect, in order. */
	readonly #order: number[] = [];
	readonly #choices: Choice[] = [];

	#furthest = -1;
	#deadEnds: { readonly state: number; readonly order: readonly number[] }[] = [];
	#result: SearchResult = 'in progress';

	/** @param operations The operations, without failed ones. */
	constructor(model: AnyModel, operations: readonly Operation[], memory: Memory) {
		this.#model = model;
		this.operations = operations;
		this.#memory = memory;
		this.events = eventsOf(operations);
		this.#plan = planOf(model, operations, this.events);
		const { slots, unknownWords } = this.#plan;
		this.#slots = new Int32Array(slots).fill(-1);
		this.#done = new Uint32Array(unknownWords + Math.ceil(slots / 32));
		this.#visited = new Configurations(unknownWords, this.#done.length);
		this.#states = new States(model);
		this.#state = this.#states.numberOf(model.init);
		this.#walk();
	}

	/** The order found, or the current attempt: indexes of operations. */
	get order(): readonly number[] {
		return this.#order;
	}

	/** The furthest event at which an order got stuck; -1 if there is none. */
	get furthestEvent(): number {
		return this.#furthest;
	}

	/** The furthest dead ends, in different states. */
	get deadEnds(): readonly DeadEnd[] {
		return this.#deadEnds.map(({ state, order }) => ({ order, state: this.#states.at(state) }));
	}

	/** Continues for at most this many steps. Any result except `in progress` is final. */
	run(steps: number): SearchResult {
		for (let step = 0; step < steps && this.#result === 'in progress'; step++) {
			this.#result = this.#step();
		}
		return this.#result;
	}

	/** Releases the memory, but keeps the results. */
	release(): void {
		this.#visited = new Configurations(0, 0);
		this.#memory.usedBytes -= this.#countedBytes;
		this.#countedBytes = 0;
	}

	/** Explores one candidate of the last choice. */
	#step(): SearchResult {
		if (this.#event === this.events.length) return 'linearizable';
		const choice = this.#choices.at(-1);
		if (choice === undefined) return 'refuted';
		const candidate = this.#candidate(choice);
		if (candidate === undefined) {
			if (!choice.hasLedOn) this.#noteDeadEnd(choice.event);
			this.#choices.pop();
			const last = this.#choices.at(-1);
			if (last) this.#goBackTo(last);
		} else if (this.#take(candidate)) {
			this.#takeReads();
			if (this.#walk()) choice.hasLedOn = true;
			else this.#goBackTo(choice);
		}
		return this.#memory.usedBytes > this.#memory.limitBytes ? 'out of memory' : 'in progress';
	}

	/**
	 * Processes events up to the next choice or the end.
	 *
	 * @returns Whether this is a new configuration.
	 */
	#walk(): boolean {
		const { slotOf, changesNothing } = this.#plan;
		for (; this.#event < this.events.length; this.#event++) {
			const { operation, isCall } = this.events[this.#event] as Event;
			const slot = slotOf[operation] as number;
			if (slot === -1) continue;
			if (isCall) {
				this.#slots[slot] = operation;
				if (changesNothing[operation]) this.#takeRead(operation);
			} else if (this.#isDone(operation)) this.#toggle(operation);
			else return this.#choose();
		}
		return true;
	}

	#choose(): boolean {
		const place = this.#visited.add(this.#event, this.#state, this.#done);
		if (place === undefined) return false;
		const bytes = this.#visited.sizeBytes + this.#states.count * STATE_BYTES;
		this.#memory.usedBytes += bytes - this.#countedBytes;
		this.#countedBytes = bytes;
		const orderLength = this.#order.length;
		this.#choices.push({ event: this.#event, place, orderLength, next: 0, hasLedOn: false });
		return true;
	}

	#goBackTo({ event, place, orderLength }: Choice): void {
		const { slotOf, slotBefore } = this.#plan;
		while (this.#event > event) {
			const { operation, isCall } = this.events[--this.#event] as Event;
			const slot = slotOf[operation] as number;
			if (isCall && slot !== -1) this.#slots[slot] = slotBefore[operation] as number;
		}
		this.#state = this.#visited.restore(place, this.#done);
		this.#order.length = orderLength;
	}

	/**
	 * Returns the next operation that may take effect: first the one that returns, then the other
	 * open ones. Those of unknown outcome come last, because no response depends on them alone.
	 */
	#candidate(choice: Choice): number | undefined {
		const { unknown, twins, returnOf, callOf } = this.#plan;
		const isFree = (operation: number): boolean =>
			!this.#isDone(operation) && this.#isReady(operation);
		const returning = (this.events[choice.event] as Event).operation;
		for (;;) {
			const index = choice.next++ - 1;
			if (index === -1) {
				if (isFree(returning)) return returning;
			} else if (index < this.#slots.length) {
				const operation = this.#slots[index] as number;
				const isOpen = operation !== -1 && (returnOf[operation] as number) > choice.event;
				if (isOpen && isFree(operation)) return operation;
			} else {
				const operation = unknown[index - this.#slots.length];
				if (operation === undefined || (callOf[operation] as number) > choice.event) return;
				// If two calls have the same input, the earlier one can always take the place of the later.
				const twin = twins[index - this.#slots.length] as number;
				if (isFree(operation) && !(twin !== -1 && isFree(twin))) return operation;
			}
		}
	}

	/** Lets an operation take effect. @returns Whether the model allows it. */
	#take(operation: number): boolean {
		const { input, output, outcome } = this.operations[operation] as Operation;
		const isUnknown = outcome === 'unknown';
		const before = this.#states.at(this.#state);
		const after = this.#model.step(before, input, isUnknown ? undefined : output);
		if (after === rejected) return false;
		const state = this.#states.numberOf(after);
		// Skip an effect that changes nothing and that no client observes.
		if (isUnknown && state === this.#state) return false;
		this.#state = state;
		this.#toggle(operation);
		this.#order.push(operation);
		return true;
	}

	/**
	 * Lets all completed operations take effect that change nothing. In a valid order, such an
	 * operation can always move to the first place where it fits, so the search need not backtrack
	 * over it.
	 */
	#takeReads(): void {
		const { returnOf, changesNothing } = this.#plan;
		for (let slot = 0; slot < this.#slots.length; slot++) {
			const operation = this.#slots[slot] as number;
			if (operation === -1 || !changesNothing[operation]) continue;
			if ((returnOf[operation] as number) >= this.#event) this.#takeRead(operation);
		}
	}

	#takeRead(operation: number): void {
		if (!this.#isDone(operation) && this.#isReady(operation)) this.#take(operation);
	}

	#isDone(operation: number): boolean {
		const bit = this.#plan.bitOf[operation] as number;
		return (((this.#done[bit >>> 5] as number) >>> (bit & 31)) & 1) === 1;
	}

	#toggle(operation: number): void {
		const bit = this.#plan.bitOf[operation] as number;
		this.#done[bit >>> 5] = (this.#done[bit >>> 5] as number) ^ (1 << (bit & 31));
	}

	/** Whether all operations that must precede this one have taken effect. */
	#isReady(operation: number): boolean {
		const { predecessors, returnOf } = this.#plan;
		const predecessor = predecessors[operation] as number;
		if (predecessor === -1 || (returnOf[predecessor] as number) < this.#event) return true;
		return this.#isDone(predecessor);
	}

	#noteDeadEnd(event: number): void {
		if (event < this.#furthest) return;
		if (event > this.#furthest) {
			this.#furthest = event;
			this.#deadEnds = [];
		}
		if (this.#deadEnds.length === DEAD_ENDS_KEPT) return;
		if (this.#deadEnds.some(({ state }) => state === this.#state)) return;
		this.#deadEnds.push({ state: this.#state, order: [...this.#order] });
	}
}
