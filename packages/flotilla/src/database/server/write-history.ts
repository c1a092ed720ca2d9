import type { SqlStatement } from '../../host/database.ts';

type Template = SqlStatement['strings'];

/** How often a write that has failed or was slow must succeed before its function stops waiting for it again. */
const successesAfterFailure = 32;

/** How many functions must succeed after a write before it needs no savepoint: at first, and after one has failed. */
const successesAtFirst = 16;
const successesAfterUndo = 1_000;

/**
 * Predicts which writes their functions need not wait for: those that have succeeded lately, and whose `changes`
 * nobody has ever read. Also predicts which functions will not fail after their first write: a savepoint with a write
 * costs the server a transaction id. A wrong prediction only makes functions run again.
 */
export class WriteHistory {
	/** The number of successes that each template still has to show. */
	readonly #owed = new WeakMap<Template, number>();
	/** The same for the functions whose first write it is. */
	readonly #owedByFunctions = new WeakMap<Template, number>();

	needsSavepoint(firstWrite: Template): boolean {
		return this.#owedByFunctions.get(firstWrite) !== 0;
	}

	functionSucceeded(firstWrite: Template): void {
		const owed = this.#owedByFunctions.get(firstWrite) ?? successesAtFirst;
		this.#owedByFunctions.set(firstWrite, Math.max(0, owed - 1));
	}

	functionFailed(firstWrite: Template): void {
		this.#owedByFunctions.set(firstWrite, successesAfterUndo);
	}

	isPredictable(template: Template): boolean {
		return this.#owed.get(template) === 0;
	}

	/** Whether callers are known to read its result. */
	isRead(template: Template): boolean {
		return this.#owed.get(template) === Infinity;
	}

	/** Called when a function that has waited for the write has ended. */
	succeeded(template: Template): void {
		this.#owed.set(template, Math.max(0, (this.#owed.get(template) ?? 1) - 1));
	}

	failed(template: Template): void {
		if (!this.isRead(template)) this.#owed.set(template, successesAfterFailure);
	}

	wasRead(template: Template): void {
		this.#owed.set(template, Infinity);
	}
}
