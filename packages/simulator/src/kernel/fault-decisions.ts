import type { FaultName } from 'flotilla/engine';
import { type Chance, hashOf } from './chance.ts';

/** A fault that struck. */
export interface FaultRecord {
	/** Identifies this occurrence in every replay, such as `network.loss/orders-1>products-2#17`. */
	readonly id: string;
	readonly fault: FaultName;
	/** Virtual time. */
	readonly atMs: number;
	/** Its effect, in words. */
	readonly text: string;
	/** Present if a generated workload chose the moment. */
	readonly isAimed?: true;
	/** The `id` of the `ScriptedCall` at whose work it was aimed. In a replay of calls, that is the number in its id. */
	readonly call?: number;
}

/** A place where faults of one kind may strike, such as a link: the first part of their ids. */
export interface FaultScope {
	readonly name: string;
	readonly hash: number;
}

export function faultScope(name: string): FaultScope {
	return { name, hash: hashOf(name) };
}

export interface FaultDecisionsOptions {
	readonly chance: Chance;
	/** The enabled faults, each with a weight of 0 to 1 that multiplies its probability. */
	readonly weights: ReadonlyMap<FaultName, number>;
	/** The faults that `strikesAimed` may choose. Default: none. */
	readonly selected?: readonly FaultName[] | undefined;
	/** The ids of the only faults that may strike. Default: all. */
	readonly only?: ReadonlySet<string> | undefined;
	readonly nowMs: () => number;
	/** Called for each fault that strikes. */
	readonly struck: (record: FaultRecord) => void;
}

/**
 * Decides which faults strike, and records them. Each decision depends only on the seed, its own
 * name and its own count, so removing one fault does not change the others. Shrinking relies on
 * that.
 */
export class FaultDecisions {
	readonly #options: FaultDecisionsOptions;
	readonly #records: FaultRecord[] = [];
	readonly #scopes = new Map<FaultName, number>();
	#healed = false;
	#resumesAtMs = 0;

	constructor(options: FaultDecisionsOptions) {
		this.#options = options;
	}

	/** The faults that struck, in order. */
	get records(): readonly FaultRecord[] {
		return this.#records;
	}

	/** Returns the current weight of a fault: 0 if it is disabled, or after the end of all faults. */
	weight(fault: FaultName): number {
		return this.#healed ? 0 : (this.#options.weights.get(fault) ?? 0);
	}

	/** Whether the simulation has a fault, even if it has no weight in this run. */
	isSelected(fault: FaultName): boolean {
		return this.#options.selected?.includes(fault) === true;
	}

	/** Holds back all faults for some virtual time, in the place of an earlier suspension. A replay lists its faults, and ignores this. */
	suspend(forMs: number): void {
		this.#resumesAtMs = this.#options.nowMs() + forMs;
	}

	/** Prevents all further faults. */
	heal(): void {
		this.#healed = true;
	}

	/**
	 * Decides whether a fault strikes.
	 *
	 * @param count The number of the decision within the scope. The same number gives the same
	 * result.
	 * @param probability 0 to 1, before the weight.
	 */
	strikes(
		fault: FaultName,
		scope: FaultScope,
		count: number,
		probability: number,
		describe: () => string,
	): boolean {
		const weight = this.weight(fault);
		const id = weight > 0 ? this.#draw(fault, scope, count, probability * weight) : undefined;
		if (id !== undefined) this.record(id, fault, describe());
		return id !== undefined;
	}

	/** Like `strikes` without the weight, for an occasion that is too rare to wait for a run that enables the fault. */
	strikesAimed(
		fault: FaultName,
		scope: FaultScope,
		count: number,
		probability: number,
		describe: () => string,
		call?: number,
	): boolean {
		if (this.#healed || !this.isSelected(fault)) return false;
		// Shrinking moves these faults to other occasions, so one that is listed needs no luck.
		const id = this.#draw(fault, scope, count, this.#options.only ? 1 : probability);
		if (id !== undefined)
			this.record(id, fault, describe(), { isAimed: true, ...(call && { call }) });
		return id !== undefined;
	}

	/** Returns the id of the fault if it strikes. */
	#draw(
		fault: FaultName,
		scope: FaultScope,
		count: number,
		probability: number,
	): string | undefined {
		const salt = this.#scopes.getOrInsertComputed(fault, () => hashOf(fault));
		if (this.#options.chance.draw(salt ^ scope.hash, count) >= probability) return undefined;
		const id = `${fault}/${scope.name}#${count}`;
		return this.allows(id) ? id : undefined;
	}

	/** Whether a planned fault may strike. */
	allows(id: string): boolean {
		return (
			!this.#healed && (this.#options.only?.has(id) ?? this.#options.nowMs() >= this.#resumesAtMs)
		);
	}

	/** Records a fault that strikes now. */
	record(
		id: string,
		fault: FaultName,
		text: string,
		aim?: Pick<FaultRecord, 'isAimed' | 'call'>,
	): void {
		const record = { id, fault, atMs: this.#options.nowMs(), text, ...aim };
		this.#records.push(record);
		this.#options.struck(record);
	}
}
