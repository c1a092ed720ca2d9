import { sharedNow } from '../../database/shared-clock.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database, SqlSession } from '../../host/database.ts';
import type { Limits } from '../../limits.ts';
import type { TransactionPart, TransactionRun } from '../../work/transaction-part.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { notifySaga } from './signals.ts';
import { storedValue } from './stored-value.ts';

interface Signal {
	readonly id: string;
	readonly name: string;
	readonly value: string;
}

/** Notifies the other processes of a database about sagas that can resume. */
export const sagasMessage = 'sagas';

/** Adds `t.signal` to the transactions of one service. */
export class Signalling implements TransactionPart {
	readonly #database: Database;
	readonly #clock: Clock;
	readonly #wake: () => void;
	readonly #limits: Limits;

	/** @param wake Called when sagas may have been signalled, here or in another process. */
	constructor({ database, limits }: UnitOfWork, clock: Clock, wake: () => void) {
		this.#database = database;
		this.#clock = clock;
		this.#wake = wake;
		this.#limits = limits;
		database.onNotify((message) => {
			// An empty message means that any other one may have been lost.
			if (message === sagasMessage || message === '') wake();
		});
	}

	begin(): TransactionRun {
		const signals: Signal[] = [];
		let isClosed = false;
		const signal = (id: string, name: string, data: unknown = null): void => {
			if (isClosed) {
				const message = `The signal '${name}' was given after its transaction had ended, and is lost.`;
				throw new FlotillaError('FLOTILLA_TX_CLOSED', message);
			}
			signals.push({ id, name, value: storedValue(data, this.#limits) });
		};
		return {
			members: { signal },
			write: (session) => {
				isClosed = true;
				return signals.length === 0 ? undefined : this.#write(session, signals);
			},
			committed: () => {
				if (signals.length === 0) return;
				this.#wake();
				this.#database.notify(sagasMessage);
			},
		};
	}

	async #write(session: SqlSession, signals: readonly Signal[]): Promise<void> {
		const now = sharedNow(this.#database, this.#clock);
		for (const one of signals) await notifySaga(session, one, now);
	}
}
