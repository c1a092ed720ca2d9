import type { RecordedTransaction } from './records.ts';
import type { UsedColumns } from './used-columns.ts';

/**
 * Follows the rows that steps return to their sagas. The journal reads all their columns, which is no use of them. Each
 * attempt of the saga then gets a copy, perhaps in another process.
 */
export class StepResults {
	/** By the key of the step. */
	readonly #columns = new Map<string, UsedColumns | undefined>();

	/** Takes the promise of the function of a step, before the platform does. */
	returning(key: string, result: unknown, transactions: readonly RecordedTransaction[]): void {
		onFulfilled(result, (value) => {
			const columns = transactions
				.flatMap(({ statements }) => statements)
				.find(({ used }) => used?.watches(value))?.used;
			columns?.leave();
			this.#columns.set(key, columns);
		});
	}

	/** Takes the promise of the step, before the saga does. */
	arriving(key: string, outcome: unknown): void {
		onFulfilled(outcome, (copy) => this.#columns.get(key)?.follow(copy));
	}
}

function onFulfilled(value: unknown, listener: (result: unknown) => void): void {
	if (value instanceof Promise) value.then(listener, () => {});
}
