import { digestOf } from '../../../call/input-digest.ts';
import { overlap, type VersionRange } from '../../../call/operation-versions.ts';
import {
	clientOrigin,
	identityOfWork,
	lastingAddress,
	traitsOf,
} from '../../../context/identity.ts';
import { readOrigin } from '../../../context/origin.ts';
import type { Sql } from '../../../database/statements/sql.ts';
import type { Cryptography } from '../../../host/cryptography.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { ServedVersions } from '../../../service/served-versions.ts';
import { recordIn, succeeded } from '../../../work/command-record.ts';
import { commandKey } from '../../../work/idempotency-key.ts';
import type { CommandForms, IdempotencyRecord } from '../../../work/idempotency-record.ts';
import { encryptedRecord } from '../../../work/idempotency-record.ts';
import { type RecordKey, replaceRecord } from '../../../work/idempotency-store.ts';
import type { ResultCipher } from '../../../work/result-cipher.ts';
import type { SagaResponse } from '../model/response.ts';
import { type BegunSaga, inputOf } from '../model/stored-saga.ts';
import { signalParent } from './signals.ts';

/** The idempotency record of the command that has called a saga. */
export interface CallerRecord {
	readonly key: RecordKey;
	readonly record: IdempotencyRecord;
}

export interface ResponseParts {
	readonly now: Sql;
	readonly crypto: Cryptography;
	readonly cipher: ResultCipher;
	/** The expiry time of a new record. */
	readonly expiresAtMs: number;
	/** By lasting address. */
	readonly commands: ReadonlyMap<string, { readonly versions: ServedVersions }>;
}

/**
 * Gives the response of a saga to the command or the parent that waits for it, in the transaction that ends the saga. It needs
 * none of the saga's code. Returns the record of the command, if there is one.
 */
export async function respond(
	session: SqlSession,
	saga: BegunSaga,
	response: SagaResponse,
	{ now, crypto, cipher, expiresAtMs, commands }: ResponseParts,
): Promise<CallerRecord | undefined> {
	await signalParent(session, saga, cipher.encrypt(JSON.stringify(response)), now);
	const { operation, caller } = saga;
	if (caller === undefined) return undefined;
	const key = callerKeyOf(saga, caller, crypto);
	// A job has succeeded however its saga ends. When it is called again, it must not fail.
	const isHidden = !traitsOf(caller.origin).awaitsResult && response.outcome !== succeeded;
	const versions = commands.get(lastingAddress(operation))?.versions;
	const called = { ...caller, inputDigest: inputDigestOf(saga, crypto) };
	const record = recordIn(
		inVersion(called, versions ?? called),
		isHidden ? { outcome: succeeded, value: undefined } : response,
		versions,
	);
	replaceRecord(session, key, encryptedRecord(record, cipher), expiresAtMs);
	return { key, record };
}

/** The key of the idempotency record of the command that has called a saga. */
export function callerKeyOf(
	{ idempotencyKey, operation, context }: BegunSaga,
	{ origin }: NonNullable<BegunSaga['caller']>,
	crypto: Cryptography,
): RecordKey {
	const { principal } = readOrigin(context);
	const identity = identityOfWork(operation, principal, origin);
	const call = {
		identity,
		principal,
		idempotencyKey,
		takesGuests: false,
		priority: 'normal',
	} as const;
	return commandKey(call, undefined, crypto);
}

/** The command that has called a saga, as the version that ends the saga sees it. */
function inVersion(called: CommandForms, { version, since }: VersionRange): CommandForms {
	const { inputDigest, older } = called;
	if (version < called.version || overlap(called, { version, since }))
		return { inputDigest, version, since, older };
	return {
		inputDigest: '',
		version,
		since,
		older: older ?? { version: called.version, inputDigest },
	};
}

/** The digest of the input with which a saga was called. */
export function inputDigestOf(saga: BegunSaga, crypto: Cryptography): string {
	const { idempotencyKey, caller } = saga;
	const origin = caller?.origin ?? clientOrigin;
	return saga.inputDigest ?? digestOf(inputOf(saga), { idempotencyKey, origin }, crypto);
}
