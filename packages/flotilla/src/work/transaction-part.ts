import type { Context } from '../context/context.ts';
import type { Nesting, SavepointParticipant } from '../database/session/savepoints.ts';
import type { Writer } from '../database/session/session.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { SqlSession } from '../host/database.ts';
import type { RecordKey } from './idempotency-store.ts';
import type { FencedRun } from './tenant-fence.ts';

/** The part that a feature adds to every transaction of a service, such as `t.emit`. */
export interface TransactionPart {
	/**
	 * Called for each run of a transaction, which runs again after a conflict.
	 *
	 * @param t Its handle, without the members of features yet.
	 * @param fenced Present in a sharded service.
	 */
	begin(
		context: Context,
		session: SqlSession,
		t: Writer,
		nesting: Nesting,
		fenced?: FencedRun,
	): TransactionRun;
	/** The members that it adds to the handle `t` of a snapshot. */
	readonly read?: ((context: Context, session: SqlSession) => object) | undefined;
}

/** The part of a feature in one run of a transaction. */
export interface TransactionRun extends SavepointParticipant {
	/** The members that it adds to the handle `t`. */
	readonly members: object;
	/** Whether a later part may replace these members. Otherwise two members with one name are an error. */
	readonly isFallback?: boolean;
	/**
	 * Issues the statements that write the collected data. The transaction then accepts no more data. If one
	 * of them fails, the transaction fails, so only statements that depend on a response wait for it.
	 */
	write?(session: SqlSession): void | Promise<void>;
	/** Called after the transaction has recorded the result of its command. */
	recorded?(key: RecordKey): Promise<void> | undefined;
	/**
	 * Called after the commit.
	 *
	 * @param wasPrepared Whether it was prepared before: SQLite has then run the statements again, and their
	 *   results may have changed. It may even have been aborted by another process, so only wake those who read the database.
	 */
	committed?(wasPrepared: boolean): void;
	/** Called, perhaps twice, if the run has written its data and has not committed, or may not have. */
	failed?(): void;
}

/** @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: a part adds a member that `t` or another part has. */
export function checkDistinctMembers(
	service: string,
	t: object,
	parts: readonly TransactionRun[],
): void {
	const taken = new Set(Object.keys(t));
	const added = parts.flatMap(({ members, isFallback }) =>
		isFallback ? [] : Object.keys(members),
	);
	for (const name of added) {
		if (taken.has(name)) {
			const message = `A feature adds \`t.${name}\` to the transactions of '${service}', which already have it. The transaction did not run. Rename the member.`;
			throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
		}
		taken.add(name);
	}
}
