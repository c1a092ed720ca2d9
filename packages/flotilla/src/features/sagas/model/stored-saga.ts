import type { WorkOrigin } from '../../../context/identity.ts';
import type { CommandForms } from '../../../work/idempotency-record.ts';
import type { Entry } from './journal.ts';
import type { NextInput, Progress } from './saga.ts';

/** The command that waits for a saga, in the versions in which it was called. */
export interface SagaCaller extends Omit<CommandForms, 'inputDigest'> {
	readonly origin: WorkOrigin;
}

/** A saga as it was started, or has continued as new. */
export interface BegunSaga extends NextInput {
	/** The id that its starter chose, or the `commandId` of its command, with its tenant: see `storedId`. */
	readonly id: string;
	/** The address of the command, in the version of the input. */
	readonly operation: string;
	/** The oldest major version that can read the input; that of `operation` if absent. */
	readonly since?: number | undefined;
	/** Absent if a transaction has started the saga. */
	readonly caller?: SagaCaller | undefined;
	/** See `WorkOrigin.hasVersionedIds`. */
	readonly hasVersionedIds?: true | undefined;
	/** The trace and the principal of the command, as JSON. */
	readonly context: string;
	/** The number of calls and sagas above the command. */
	readonly depth: number;
	readonly idempotencyKey: string;
	/** The number of its journal, from 1; 0 for a journal of an earlier release. */
	readonly run: number;
	/** The digest of the input of its call, if `input` is another one. */
	readonly inputDigest?: string | undefined;
	/** How often an operator has retried it after it had failed; 0 if absent. */
	readonly operatorRetries?: number | undefined;
	/** The saga that has started it as a child. */
	readonly parent?: Pick<BegunSaga, 'id' | 'run'> | undefined;
}

/** A saga that this instance owns, as long as nobody has a later epoch. */
export interface OwnedSaga extends BegunSaga, Progress {
	/** The name of the worker that runs it; empty for none. */
	readonly worker: string;
	readonly epoch: number;
	/** Whether an earlier attempt failed or never ended. */
	readonly isRetry: boolean;
	/** The breaks of the database before it began to run here. See `Continuity`. */
	breaks?: number | undefined;
}

/** A saga with its journal. */
export interface StoredSaga {
	readonly saga: OwnedSaga;
	readonly entries: readonly Entry[];
}

export function inputOf({ input }: Pick<BegunSaga, 'input'>): unknown {
	return input === '' ? undefined : JSON.parse(input);
}
