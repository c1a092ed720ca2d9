import type { Choices } from './choices.ts';
import type { Roles } from './inputs/sources.ts';
import { isDenial } from './word-lists.ts';

interface Tally {
	yes: number;
	no: number;
}

/** Learns who may call a command, where that is not the creator of its data: only the seller accepts an offer. */
export class Permissions {
	readonly #choices: Choices;
	/** By the code of an error: whether another caller has then succeeded. */
	readonly #errors = new Map<string, Tally>();
	/** By operation and role: whether a caller with that role was accepted. */
	readonly #roles = new Map<string, Map<string, Tally>>();

	constructor(choices: Choices) {
		this.#choices = choices;
	}

	/** Whether to repeat a call as somebody else after this error: as often as that has helped, unless its name says so. */
	isWorthRetrying(code: string): boolean {
		const { yes, no } = tallyOf(this.#errors, code);
		return isDenial(code) || this.#choices.chance(((2 * yes + 1) / (yes + no + 1)) ** 2);
	}

	/** @param accepted The subject that has succeeded, if any. */
	retried(
		call: { readonly address: string; readonly code: string; readonly roles: Roles },
		rejected: readonly string[],
		accepted: string | undefined,
	): void {
		tallyOf(this.#errors, call.code)[accepted === undefined ? 'no' : 'yes']++;
		if (accepted === undefined) return;
		const tallies = this.#roles.getOrInsertComputed(call.address, () => new Map());
		for (const [role, subject] of call.roles) {
			if (subject === accepted) tallyOf(tallies, role).yes++;
			else if (rejected.includes(subject)) tallyOf(tallies, role).no++;
		}
	}

	/** The subject that most likely may make a call; `undefined` as long as its caller has not mattered. */
	likeliest(address: string, roles: Roles, subjects: readonly string[]): string | undefined {
		const tallies = this.#roles.get(address);
		if (tallies === undefined || roles.size === 0) return undefined;
		const weights = new Map(subjects.map((subject) => [subject, 1]));
		for (const [role, subject] of roles) {
			const { yes, no } = tallyOf(tallies, role);
			weights.set(subject, (weights.get(subject) ?? 0) * ((yes + 0.2) / (no + 0.2)));
		}
		return this.#choices.weighted([...weights]);
	}
}

function tallyOf(tallies: Map<string, Tally>, name: string): Tally {
	return tallies.getOrInsertComputed(name, () => ({ yes: 0, no: 0 }));
}
