import { CallContext } from '../../call/call-context.ts';
import type { Context } from '../../context/context.ts';
import { reported } from '../../database/session/reported.ts';
import type { Nesting, Rewind } from '../../database/session/savepoints.ts';
import { type Sql, sql } from '../../database/statements/sql.ts';
import type { Database, SqlSession } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import type { LockClaim } from '../../host/lock-store.ts';
import type { TransactionPart, TransactionRun } from '../../work/transaction-part.ts';
import type { HeldLock } from './lock.ts';
import { partsOf } from './lock-request.ts';
import { grantOf, isFirstInQueue, recordOf } from './queue-table.ts';
import type { ServiceLocks } from './service-locks.ts';

export interface FencesParts {
	readonly database: Database;
	readonly locks: ServiceLocks;
	readonly host: Pick<Host, 'onState'>;
	/** Whether another store keeps the locks, and the database only records their holders. */
	readonly isRecorded: boolean;
}

/** Adds `t.fence` to the transactions of one service. The database alone decides; no clock does. */
export class Fences implements TransactionPart {
	readonly #parts: FencesParts;

	constructor(parts: FencesParts) {
		this.#parts = parts;
	}

	begin(context: Context, session: SqlSession, _t: unknown, nesting: Nesting): TransactionRun {
		let checks: Promise<void> | undefined;
		const fence = (held: HeldLock): Promise<void> => {
			nesting.noteWork();
			const check = reported(this.#check(context, session, held));
			checks = checks === undefined ? check : reported(checks.then(() => check));
			return check;
		};
		// A rollback releases the row locks since its savepoint, so an earlier fence must be complete before it.
		const savepoint = async (): Promise<Rewind> => {
			await checks;
			return () => checks;
		};
		// A failed fence fails the transaction, even if the handler catches its error or forgets to await it.
		return { members: { fence }, savepoint, write: () => checks };
	}

	async #check(context: Context, session: SqlSession, held: HeldLock): Promise<void> {
		const { database, locks, host } = this.#parts;
		const rejection = (problem: string): TypeError =>
			new TypeError(`'t.fence' of '${database.name}' ${problem}. Nothing was written.`);
		const claimant = locks.claimantOf(held);
		if (claimant === undefined) throw rejection("needs a result of this service's own 'lock'");
		if (claimant.isReleased) {
			const { name } = partsOf(claimant.claim.name);
			throw rejection(`got the lock '${name}' after its release`);
		}
		if (context instanceof CallContext && context.branch !== undefined) {
			throw rejection("cannot take part in 'atomic', which commits after the release of the lock");
		}
		const { rows } = await session.query(this.#selectHolder(claimant.claim));
		if (rows.length > 0) return;
		host.onState?.('lock.fenced-out');
		throw claimant.end('FLOTILLA_LOCK_LOST', 'has passed on, so nothing was written');
	}

	/** SQLite has one writer. PostgreSQL must keep a successor out until the commit; `key share` lets renewals pass. */
	#selectHolder(claim: LockClaim): Sql {
		const { database, isRecorded } = this.#parts;
		const { name, holder } = isRecorded ? recordOf(claim) : grantOf(claim);
		const select = sql`select name from flotilla_leases where name = ${name} and holder = ${holder}`;
		const holding = database.continuity?.breaks ? sql`${select} and ${isFirstInQueue}` : select;
		if (database.dialect === 'sqlite') return holding;
		return isRecorded ? sql`${holding} for share` : sql`${holding} for key share`;
	}
}
