import { memoized } from '../kernel/collections.ts';
import type { Entity } from './entity.ts';
import { matchesOf } from './inputs/inputs.ts';
import type { Memory, Stage } from './inputs/memory.ts';
import { ends, isKey, type Match } from './inputs/names.ts';
import type { Target } from './targets.ts';
import { type Transition, type Transitions, transitionOf } from './transitions.ts';

/** A command, and the entity to call it about. */
export interface Move {
	readonly target: Target;
	readonly entity: Entity;
}

/** Relates the commands of an app to the ids that a workload knows, and to the transitions that a call would try. */
export class Moves {
	readonly #commands: readonly Target[];
	readonly #memory: Memory;
	readonly #transitions: Transitions;
	readonly #matches = new WeakMap<Entity, Map<Target, readonly Match[]>>();

	constructor(targets: readonly Target[], memory: Memory, transitions: Transitions) {
		this.#commands = targets.filter(({ operation }) => operation.kind === 'command');
		this.#memory = memory;
		this.#transitions = transitions;
	}

	/** @param mayEnd Whether to include commands such as `cancel`. */
	about(entity: Entity, mayEnd: boolean): readonly Move[] {
		return this.#commands
			.filter(({ operation }) => mayEnd || !ends(operation))
			.map((target) => ({ target, entity }))
			.filter((move) => this.fits(move));
	}

	/** Whether the operation has a field for a value of the entity. */
	fits(move: Move): boolean {
		return this.#matchesOf(move).length > 0;
	}

	/** The best move for each transition that is possible now, and the newest of equal ones. */
	open(): readonly Move[] {
		const best = new Map<string, { readonly move: Move; readonly prospect: number }>();
		for (const move of this.#distinct()) {
			const prospect = this.prospectOf(move);
			if (prospect === undefined) continue;
			const key = this.transitionsOf(move).join();
			if (prospect >= (best.get(key)?.prospect ?? 0)) best.set(key, { move, prospect });
		}
		return [...best.values()].map(({ move }) => move);
	}

	/** The least prospect of its ids; `undefined` if it has none. */
	prospectOf(move: Move): number | undefined {
		const prospects = this.#idsOf(move).map((id) => this.stageOf(move.target, id).prospect);
		return prospects.length === 0 ? undefined : Math.min(...prospects);
	}

	/** The stage of a value. The prospect of an id includes what was learned about other ids at that stage. */
	stageOf({ operation }: Target, { field, value }: Match): Stage {
		const { name, prospect } = this.#memory.stageOf(field, value, operation);
		if (!isKey(field.name)) return { name, prospect };
		const interest = this.#transitions.interestIn(transitionOf(operation, field, name));
		return { name, prospect: prospect * interest };
	}

	transitionsOf(move: Move): readonly Transition[] {
		return this.#idsOf(move).map((id) => this.#transitionOf(move.target, id));
	}

	/** One for each id of an input, or a single one if it has none. */
	transitionsIn(target: Target, input: unknown): readonly Transition[] {
		const own = this.#memory.ids
			.keysOf(target.operation, input)
			.map((id) => this.#transitionOf(target, id));
		return own.length > 0 ? own : [target.operation.address];
	}

	/** The newest move for each command and its ids. Most entities only repeat the ids of others. */
	#distinct(): readonly Move[] {
		const newest = new Map<string, Move>();
		for (const entity of this.#memory.entities.toReversed()) {
			for (const { key, move } of this.#keyedMovesOf(entity).toReversed()) {
				if (!newest.has(key)) newest.set(key, move);
			}
		}
		return [...newest.values()].reverse();
	}

	readonly #keyedMovesOf = memoized((entity: Entity) =>
		this.about(entity, true).map((move) => ({
			key: JSON.stringify([move.target.operation.address, this.#idsOf(move)]),
			move,
		})),
	);

	#transitionOf({ operation }: Target, { field, value }: Match): Transition {
		return transitionOf(operation, field, this.#memory.stageOf(field, value, operation).name);
	}

	readonly #idsOf = memoized((move: Move) =>
		this.#matchesOf(move).filter(({ field }) => isKey(field.name)),
	);

	#matchesOf({ target, entity }: Move): readonly Match[] {
		const known = this.#matches.getOrInsertComputed(
			entity,
			() => new Map<Target, readonly Match[]>(),
		);
		return known.getOrInsertComputed(target, () =>
			matchesOf(target.operation, entity, this.#memory.aliases),
		);
	}
}
