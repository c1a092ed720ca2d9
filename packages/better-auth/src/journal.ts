import { isDeepStrictEqual } from 'node:util';
import { FlotillaError, isFlotillaError, type Reader, type Writer } from 'flotilla';
import { isDuplicate } from './duplicates.ts';
import { transactionAttempts } from './limits.ts';

/** The transactions of a service. */
export interface Transactions {
	read<T>(work: (t: Reader) => Promise<T>): Promise<T>;
	write<T>(work: (t: Writer) => Promise<T>): Promise<T>;
}

/** A statement, which has the same result whenever the rows are the same. */
export interface Statement<T> {
	readonly isWrite: boolean;
	readonly run: (t: Reader) => Promise<T>;
}

/** Runs statements. */
export type Execute = <T>(statement: Statement<T>) => Promise<T>;

/**
 * An optimistic transaction (Kung and Robinson, 1981). Better Auth hashes passwords and signs cookies between its statements, while a
 * transaction of a service may await nothing else. So each statement runs on trial after the earlier ones, and is undone. The commit
 * runs them all again, and takes effect only if each has the result that Better Auth has seen.
 */
export class Journal {
	readonly #transactions: Transactions;
	readonly #entries: { readonly statement: Statement<unknown>; readonly result: unknown }[] = [];
	readonly #effects: ((t: Writer) => unknown)[] = [];
	#last: Promise<unknown> = Promise.resolve();
	#hasWritten = false;
	#hasEnded = false;
	#isStale = false;

	private constructor(transactions: Transactions) {
		this.#transactions = transactions;
	}

	/** Runs `work` and commits its statements. After a conflict it runs again. */
	static async run<T>(
		transactions: Transactions,
		work: (journal: Journal) => Promise<T>,
	): Promise<T> {
		for (let attempts = 1; ; attempts++) {
			const journal = new Journal(transactions);
			try {
				const result = await work(journal).finally(() => journal.#end());
				await journal.#commit();
				return result;
			} catch (error) {
				// Better Auth may have turned the conflict into an error of its own.
				if (!journal.#isStale || attempts === transactionAttempts) throw error;
			}
		}
	}

	readonly execute: Execute = (statement) => {
		// Work that a transaction has left running still has its adapter.
		if (this.#hasEnded)
			return Promise.reject(
				new FlotillaError('FLOTILLA_TX_CLOSED', 'The transaction of Better Auth has ended.'),
			);
		const executed = this.#last.then(async () => {
			const isTrial = this.#hasWritten || statement.isWrite;
			const result = await (isTrial
				? this.#try(statement).catch((error: unknown) => this.#rethrowTried(error))
				: this.#transactions.read(statement.run));
			this.#entries.push({ statement, result });
			this.#hasWritten = isTrial;
			return result;
		});
		this.#last = executed.catch(() => {});
		return executed;
	};

	/** Runs a function in the committing transaction, after all statements. */
	onCommit(effect: (t: Writer) => unknown): void {
		this.#effects.push(effect);
	}

	async #end(): Promise<void> {
		this.#hasEnded = true;
		await this.#last;
	}

	#try<T>(statement: Statement<T>): Promise<T> {
		return this.#transactions.write(async (t) => {
			let tried: { readonly result: T } | undefined;
			try {
				return await t.savepoint(async (): Promise<never> => {
					await this.#replay(t);
					tried = { result: await statement.run(t) };
					throw tried;
				});
			} catch (error) {
				if (tried === undefined || error !== tried) throw error;
				return tried.result;
			}
		});
	}

	/** A rival may commit between the replay and the statement. Another replay then finds the conflict. */
	async #rethrowTried(error: unknown): Promise<never> {
		if (isDuplicate(error)) await this.#try({ isWrite: false, run: async () => {} });
		throw error;
	}

	async #commit(): Promise<void> {
		if (this.#isStale) this.#conflict();
		if (!this.#hasWritten) return;
		await this.#transactions.write(async (t) => {
			await this.#replay(t);
			for (const effect of this.#effects) await effect(t);
		});
	}

	async #replay(t: Writer): Promise<void> {
		for (const { statement, result } of this.#entries) {
			const again = await statement.run(t).catch((error: unknown) => {
				if (isFlotillaError(error, 'FLOTILLA_DATABASE_CONSTRAINT')) this.#conflict();
				throw error;
			});
			if (!isDeepStrictEqual(again, result)) this.#conflict();
		}
	}

	#conflict(): never {
		this.#isStale = true;
		const message = 'Another transaction has changed rows that Better Auth has read.';
		throw new FlotillaError('FLOTILLA_DATABASE_CONTENTION', message);
	}
}
