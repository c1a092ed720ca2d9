import type { Recording } from '../recording/recording.ts';
import {
	type RecordedStatement,
	type RecordedTransaction,
	writesOf,
} from '../recording/records.ts';
import { bindingsOf } from '../recording/statements/bindings.ts';
import { movedDeadlines, setsTime } from '../recording/statements/moved-deadlines.ts';
import { scalarsIn } from '../recording/values.ts';
import { isKeyColumn } from '../story/word-lists.ts';
import type { Choices } from './choices.ts';

/** Such a row may hold something scarce, which the other calls then lack. */
const ROWS_MAX = 2;
const SHARE_OF_RUNS = 0.5;

/** The first rows whose deadlines were postponed, or whose timers were restarted. Users would otherwise end them long before their old timers run. */
export class LeftAlone {
	readonly #recording: Recording;
	readonly #choices: Choices;
	/** The keys of each row, by their text. */
	readonly #rows = new Map<string, readonly unknown[]>();
	/** Whether this run leaves any alone. Decided at the first one. */
	#isOn: boolean | undefined;

	constructor(recording: Recording, choices: Choices) {
		this.#recording = recording;
		this.#choices = choices;
	}

	committed(transaction: RecordedTransaction): void {
		if (this.#isOn === false || this.#rows.size >= ROWS_MAX) return;
		if (!writesOf(transaction).some(setsTime)) return;
		const moved = movedDeadlines(this.#recording).find(
			({ write }) => write.transaction === transaction,
		);
		if (moved !== undefined) this.add(moved.write);
	}

	/** Leaves the row of a write alone if this run has room for it. Returns a function that ends that, or else `undefined`. */
	add(write: RecordedStatement): (() => void) | undefined {
		this.#isOn ??= this.#choices.chance(SHARE_OF_RUNS);
		if (!this.#isOn || this.#rows.size >= ROWS_MAX) return undefined;
		const given = scalarsIn(write.transaction.run?.input);
		const keys = bindingsOf(write.statement)
			.filter(
				({ role, column, value }) =>
					role === 'selecting' && isKeyColumn(column) && given.includes(value),
			)
			.map(({ value }) => value);
		if (keys.length === 0 || this.#rows.has(keys.join())) return undefined;
		this.#rows.set(keys.join(), keys);
		return () => void this.#rows.delete(keys.join());
	}

	isNamedIn(input: unknown): boolean {
		const given = scalarsIn(input);
		return this.#rows.values().some((keys) => keys.every((key) => given.includes(key)));
	}
}
