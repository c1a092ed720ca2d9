import type { Context } from '../context/context.ts';
import type { SqlSession } from '../host/database.ts';
import type { RecordKey } from './idempotency-store.ts';

/** The part that a feature adds to every transaction of a service, such as `t.emit`. */
export interface TransactionPart {
	/** Called for each run of a transaction, which runs again after a conflict. */
	begin(context: Context, session: SqlSession): TransactionRun;
	/** The members that it adds to the handle `t` of a snapshot. */
	read?(context: Context, session: SqlSession): object | undefined;
}

/** The part of a feature in one run of a transaction. */
export interface TransactionRun {
	/** The members that it adds to the handle `t`. */
	readonly members: object;
	/**
	 * Issues the statements that write the collected data. The transaction then accepts no more data. If one
	 * of them fails, the transaction fails, so only statements that depend on a response wait for it.
	 */
	write(session: SqlSession): void | Promise<void>;
	/** Called after the transaction has recorded the result of its command. */
	recorded?(key: RecordKey): Promise<void> | undefined;
	/**
	 * Called after the commit.
	 *
	 * @param wasPrepared Whether it was prepared before: SQLite has then run the statements again, and their
	 *   results may have changed.
	 */
	committed(wasPrepared: boolean): void;
}
