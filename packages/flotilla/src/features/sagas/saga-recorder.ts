import { describe } from '../../call/failure.ts';
import { runInContext } from '../../context/current.ts';
import { sharedNow } from '../../database/shared-clock.ts';
import type { Sql } from '../../database/sql.ts';
import { storableText, stringOf } from '../../errors/error-text.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import type { Limits } from '../../limits.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { reportFailure } from '../../work/failed-work.ts';
import { type RecordKey, replaceRecord } from '../../work/idempotency-store.ts';
import { recordExpiry } from '../../work/unit-of-work.ts';
import type { Changes, Journal } from './journal.ts';
import { sagaLimits } from './limits.ts';
import type { Decision } from './saga.ts';
import type { SagaCalls } from './saga-calls.ts';
import { type NextState, type OwnedSaga, writeSaga } from './saga-store.ts';
import { readOutside } from './signals.ts';
import { completedOutcome } from './stored-names.ts';
import type { WaitInputs } from './waits.ts';

export interface SagaRecorderParts {
	readonly database: Database;
	readonly clock: Clock;
	readonly telemetry: Telemetry;
	/** Called when the result of a command is recorded. */
	readonly onResult: (key: RecordKey) => void;
	readonly limits: Limits;
}

/** Records the progress of sagas in the database of their service. */
export class SagaRecorder {
	readonly #parts: SagaRecorderParts;

	constructor(parts: SagaRecorderParts) {
		this.#parts = parts;
	}

	/** The present on the same clock, as a piece of SQL. */
	get now(): Sql {
		return sharedNow(this.#parts.database, this.#parts.clock);
	}

	/** Reads the time and the signals of a saga. */
	look({ id }: OwnedSaga): Promise<WaitInputs> {
		return this.#parts.database.snapshot(
			(session) => readOutside(session, id, this.now),
			'read-committed',
		);
	}

	/** Changes a saga, if this instance still owns it. */
	async write(saga: OwnedSaga, changes: Changes, next?: NextState): Promise<void> {
		await this.#parts.database.transaction(
			(session) => writeSaga(session, saga, { ...changes, next, now: this.now }),
			'read-committed',
		);
	}

	/** Records how a saga continues, together with the changes of its journal. */
	async record(
		saga: OwnedSaga,
		journal: Journal,
		decision: Decision,
		calls: SagaCalls,
	): Promise<void> {
		switch (decision.next) {
			case 'compensate': {
				// Rejects an error whose data the contract does not allow.
				calls.rejection(decision.rejection);
				const outcome = JSON.stringify(decision.rejection);
				const changes = journal.unwritten;
				await this.write(saga, changes, { state: 'compensating', outcome, isOwned: true });
				return journal.written(changes);
			}
			case 'complete':
			case 'reject':
				return this.#respond(saga, journal, decision, calls);
			case 'wait':
				return this.write(saga, journal.unwritten, {
					state: 'running',
					untilMs: Math.min(decision.untilMs, Number.MAX_SAFE_INTEGER),
					signalled: decision.signalled,
				});
			case 'retry':
			case 'fail': {
				const { attempts, counted } = decision;
				const hasFailed = decision.next === 'fail';
				const error = storableText(describe(decision.error).slice(0, sagaLimits.errorLength));
				const { telemetry, database } = this.#parts;
				const report = (): void =>
					reportFailure(telemetry, database.name, {
						kind: 'saga',
						id: saga.id,
						name: saga.operation,
						state: hasFailed ? 'failed' : 'retrying',
						attempts,
						error: stringOf(decision.error),
					});
				// The log line belongs to the trace of the saga.
				runInContext(calls.call, report, undefined, undefined);
				const isCompensating = saga.rejection !== undefined;
				return this.write(saga, journal.unwritten, {
					state: hasFailed ? 'failed' : isCompensating ? 'compensating' : 'running',
					// The response to the COMMIT of a decision may have been lost. Nothing has followed from it yet.
					...(!isCompensating && { outcome: '' }),
					delayMs: hasFailed ? 0 : decision.delayMs,
					attempts,
					counted,
					error,
				});
			}
		}
	}

	/** Ends a saga and records the result of its command together. */
	async #respond(
		saga: OwnedSaga,
		journal: Journal,
		decision: Decision & { readonly next: 'complete' | 'reject' },
		calls: SagaCalls,
	): Promise<void> {
		const isCompleted = decision.next === 'complete';
		const record = isCompleted
			? await calls.result(decision.result)
			: calls.rejection(decision.rejection);
		const outcome = isCompleted ? completedOutcome : JSON.stringify(decision.rejection);
		const changes = journal.unwritten;
		const { recordKey } = calls;
		const expiresAtMs = recordExpiry(this.#parts.clock.wallMs(), this.#parts.limits);
		await this.#parts.database.transaction(async (session) => {
			const next: NextState = { state: 'ended', outcome };
			await writeSaga(session, saga, { ...changes, next, now: this.now });
			await replaceRecord(session, recordKey, record, expiresAtMs);
		}, 'read-committed');
		this.#parts.onResult(recordKey);
	}
}
