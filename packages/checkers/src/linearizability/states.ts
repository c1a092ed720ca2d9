import type { AnyModel } from '../models/model.ts';

/** Numbers the states, so that configurations compare numbers instead of states. */
export class States {
	readonly #model: AnyModel;
	readonly #states: unknown[] = [];
	readonly #byHash = new Map<number, number[]>();

	constructor(model: AnyModel) {
		this.#model = model;
	}

	get count(): number {
		return this.#states.length;
	}

	at(number: number): unknown {
		return this.#states[number];
	}

	numberOf(state: unknown): number {
		const hash = this.#model.hash(state);
		const alike = this.#byHash.get(hash);
		const known = alike?.find((number) => this.#model.equals(this.at(number), state));
		if (known !== undefined) return known;
		const number = this.#states.push(state) - 1;
		if (alike) alike.push(number);
		else this.#byHash.set(hash, [number]);
		return number;
	}
}
