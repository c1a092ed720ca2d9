import type { Change, Changes, Journal } from '../model/journal.ts';

export interface JournalWriterParts {
	readonly journal: Journal;
	/** Writes changes of the journal, if this instance still owns the saga. */
	readonly write: (changes: Changes) => Promise<void>;
	/**
	 * Runs `work` in a transaction that also writes the changes which `changesOf` returns for its result. Resolves
	 * with these changes.
	 */
	readonly transact: (
		part: string,
		work: (t: unknown) => unknown,
		changesOf: (result: unknown) => Changes,
	) => Promise<Changes>;
}

/** Writes the changes of one attempt one after another: the journal never has a step without those before it. */
export class JournalWriter {
	readonly #parts: JournalWriterParts;
	#last: Promise<unknown> = Promise.resolve();
	/** The flush that waits for its turn. */
	#nextFlush: Promise<void> | undefined;
	#isCommitting = false;

	constructor(parts: JournalWriterParts) {
		this.#parts = parts;
	}

	/** Whether a transaction is about to commit an outcome, which comes before those that are noted concurrently. */
	get isCommitting(): boolean {
		return this.#isCommitting;
	}

	/** Writes the changes of the journal, if there are any. Concurrent steps share one write, and begin together after it. */
	flush(): Promise<void> {
		const { journal, write } = this.#parts;
		this.#nextFlush ??= this.#inTurn(async () => {
			this.#nextFlush = undefined;
			await writeOverflow(journal, write);
			const changes = journal.unwritten;
			if (changes.entries.length + changes.taken.length === 0) return;
			await write(changes);
			journal.written(changes);
		});
		return this.#nextFlush;
	}

	/**
	 * Runs a part of a step in a transaction that also writes its outcome.
	 *
	 * @param changeOf The change of the journal for the result of the transaction, which may run several times.
	 * @param committed Called in the same turn in which `isCommitting` ends.
	 */
	transact(
		part: string,
		work: (t: unknown) => unknown,
		changeOf: (result: unknown) => Change,
		committed?: () => void,
	): Promise<void> {
		const { journal, write, transact } = this.#parts;
		// A step that the code requests after this one also begins after it.
		this.#nextFlush = undefined;
		return this.#inTurn(async () => {
			await writeOverflow(journal, write);
			try {
				const changes = await transact(part, work, (result) => {
					this.#isCommitting = true;
					return journal.unwrittenWith(changeOf(result));
				});
				journal.written(changes);
				committed?.();
			} finally {
				this.#isCommitting = false;
			}
		});
	}

	#inTurn(write: () => Promise<void>): Promise<void> {
		const written = this.#last.then(write);
		this.#last = written.catch(() => {});
		return written;
	}
}

/** Writes the oldest changes of a journal until one transaction can hold the rest. */
export async function writeOverflow(
	journal: Journal,
	write: (changes: Changes) => Promise<void>,
): Promise<void> {
	for (let changes = journal.overflow; changes !== undefined; changes = journal.overflow) {
		await write(changes);
		journal.written(changes);
	}
}
