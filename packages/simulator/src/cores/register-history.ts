import {
	checkLinearizable,
	type Operation,
	type RegisterInput,
	type RegisterOutput,
	register,
	verdictText,
} from '@flotilla/checkers';
import type { CoreWorld } from './world.ts';

/** The calls of clients on one register, each under its own id. */
export class RegisterHistory {
	readonly #world: CoreWorld;
	readonly #open = new Map<string, { readonly input: RegisterInput; readonly calledAt: number }>();
	readonly #ended: Operation<RegisterInput, RegisterOutput>[] = [];

	constructor(world: CoreWorld) {
		this.#world = world;
	}

	called(id: string, input: RegisterInput): void {
		this.#open.set(id, { input, calledAt: this.#world.nowMs });
	}

	/** Only the first response counts. A call without one must have had no effect. */
	responded(id: string, output: RegisterOutput): void {
		const call = this.#open.get(id);
		if (call === undefined) return;
		this.#open.delete(id);
		const { input, calledAt } = call;
		const returnedAt = this.#world.nowMs;
		this.#ended.push({ process: id, input, calledAt, output, returnedAt, outcome: 'ok' });
	}

	check(): void {
		if (this.#world.failure !== undefined) return;
		const verdict = checkLinearizable(register(''), this.#ended);
		if (verdict.verdict === 'ok') return;
		this.#world.fail('the history is linearizable', verdictText(verdict));
	}
}
