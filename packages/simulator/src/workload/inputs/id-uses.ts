import type { Scalar } from '../entity.ts';

/** The share of the calls in which a field must have supplied the id. */
const SHARE_MIN = 0.75;

/** The ids that the calls of one operation have used in one column. Small numbers are often equal by chance. */
export class IdUses {
	readonly #calls = new Set<object>();
	/** By the name of a field: the calls that had one of those ids in it, each with that id. */
	readonly #matches = new Map<string, Map<object, Scalar>>();

	/** @param field The field of the call's input that has the id, if there is one. */
	add(call: object, field: string | undefined, id: Scalar): void {
		this.#calls.add(call);
		if (field !== undefined)
			this.#matches.getOrInsertComputed(field, () => new Map()).set(call, id);
	}

	/** Whether the ids have followed the values of a field. */
	comeFrom(field: string): boolean {
		const ids = [...(this.#matches.get(field)?.values() ?? [])];
		if (ids.length < SHARE_MIN * this.#calls.size) return false;
		return ids.some((id) => typeof id === 'string' || id !== ids[0]);
	}
}
