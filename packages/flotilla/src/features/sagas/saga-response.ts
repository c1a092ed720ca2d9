import { digestOf } from '../../call/input-digest.ts';
import { isJobOrStepKey, keyPrefixes } from '../../call/made-keys.ts';
import { readOrigin } from '../../context/origin.ts';
import type { Sql } from '../../database/sql.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import type { SqlSession } from '../../host/database.ts';
import { succeeded } from '../../work/command-record.ts';
import { commandKey } from '../../work/idempotency-key.ts';
import {
	type IdempotencyRecord,
	type RecordKey,
	replaceRecord,
} from '../../work/idempotency-store.ts';
import type { BegunSaga } from './saga-store.ts';
import { signalParent } from './signals.ts';

/** The result or the error with which a saga ends. */
export type SagaResponse = Omit<IdempotencyRecord, 'inputDigest'>;

/** The idempotency record of the command that has called a saga. */
export interface CallerRecord {
	readonly key: RecordKey;
	readonly record: IdempotencyRecord;
}

export interface ResponseParts {
	readonly now: Sql;
	readonly crypto: Cryptography;
	/** The expiry time of a new record. */
	readonly expiresAtMs: number;
}

/**
 * Gives the response of a saga to the command or the parent that waits for it, in the transaction that ends the saga. It needs
 * none of the saga's code. Returns the record of the command, if there is one.
 */
export async function respond(
	session: SqlSession,
	saga: BegunSaga,
	response: SagaResponse,
	{ now, crypto, expiresAtMs }: ResponseParts,
): Promise<CallerRecord | undefined> {
	await signalParent(session, saga, JSON.stringify(response), now);
	const { idempotencyKey, operation } = saga;
	if (idempotencyKey.startsWith(keyPrefixes.saga)) return undefined;
	const { principal } = readOrigin(saga.context);
	const inputDigest = inputDigestOf(saga, crypto);
	const caller = {
		operation: { address: operation },
		principal,
		idempotencyKey,
		tenantOfKey: isJobOrStepKey(idempotencyKey) ? undefined : principal?.tenant,
		takesGuests: false,
		priority: 'normal',
	} as const;
	const key = commandKey(caller, inputDigest, crypto);
	// A job has succeeded however its saga ends. When it is called again, it must not fail.
	const isHidden = idempotencyKey.startsWith(keyPrefixes.job) && response.outcome !== succeeded;
	const record = {
		...(isHidden ? { outcome: succeeded, value: undefined } : response),
		inputDigest,
	};
	replaceRecord(session, key, record, expiresAtMs);
	return { key, record };
}

/** The digest of the input with which a saga was called. */
export function inputDigestOf(saga: BegunSaga, crypto: Cryptography): string {
	return saga.inputDigest ?? digestOf(inputOf(saga), saga.idempotencyKey, crypto);
}

export function inputOf({ input }: Pick<BegunSaga, 'input'>): unknown {
	return input === '' ? undefined : JSON.parse(input);
}
