// The record of a command. A retry may meet another major version than its first attempt: during an update, after it, or after a rollback.

import { overlap, type StoredResponse, type VersionRange } from '../call/operation-versions.ts';
import { formatLimits } from '../host/format-limits.ts';
import type { Limits } from '../limits.ts';
import type { ResultCipher } from './result-cipher.ts';

export interface IdempotencyRecord {
	/** A digest of the input, which detects a key that is reused for another input; empty for events, and for a call without a key. */
	readonly inputDigest: string;
	/** `seen` for events, `answer` or `signed-in` for commands, or the code of a declared error. */
	readonly outcome: string;
	/** The result, or the data of the error, in wire form. */
	readonly value: unknown;
	/** In a record as it is stored: the ciphertext that replaces `value` and the response of `older`. */
	readonly encrypted?: string | undefined;
	/** The major version of the contract in which the command ran; 1 if absent. */
	readonly version?: number | undefined;
	/** See `VersionRange`; `version` if absent. */
	readonly since?: number | undefined;
	/** The command in the older version in which it was sent. A release that knows only that one can replay it. */
	readonly older?:
		| {
				readonly version: number;
				readonly inputDigest: string;
				readonly response?: StoredResponse | undefined;
		  }
		| undefined;
}

/** A command in the current version, and in the older one in which its caller has sent it. */
export interface CommandForms extends VersionRange {
	/** Empty if it is unknown. */
	readonly inputDigest: string;
	readonly older?: { readonly version: number; readonly inputDigest: string } | undefined;
}

/** Compares the input of a command with that of a record. It is `unknown` if the two have no version in common. */
export function compareInputs(
	command: CommandForms,
	record: IdempotencyRecord,
): 'same' | 'other' | 'unknown' {
	const pairs = formsOf(command).flatMap((sent) =>
		formsOf(record).map((recorded) => ({ sent, recorded })),
	);
	const comparable = pairs.filter(({ sent, recorded }) => overlap(sent, recorded));
	const isEqual = ({ sent, recorded }: (typeof pairs)[number]): boolean =>
		sent.inputDigest === recorded.inputDigest;
	if (comparable.length > 0) return comparable.some(isEqual) ? 'same' : 'other';
	return pairs.some(isEqual) ? 'same' : 'unknown';
}

/** The response of a record in the version of the caller, or else in the current one; `undefined` if it has neither. */
export function findResponse(
	command: CommandForms,
	record: IdempotencyRecord,
): { readonly for: 'older' | 'current'; readonly response: StoredResponse } | undefined {
	const { older } = record;
	const responses = [
		{ ...rangeOf(record), response: record as StoredResponse | undefined },
		...(older === undefined ? [] : [{ ...rangeOf(older), response: older.response }]),
	];
	const responseIn = (range: VersionRange): StoredResponse | undefined =>
		responses.find((one) => one.response !== undefined && overlap(one, range))?.response;
	const ofOlder = command.older && responseIn(rangeOf(command.older));
	if (ofOlder !== undefined) return { for: 'older', response: ofOlder };
	const ofCurrent = responseIn(command);
	return ofCurrent && { for: 'current', response: ofCurrent };
}

/** Returns a record as it is stored. An empty response stays as it is, so that an erasure leaves it alone. */
export function encryptedRecord(
	record: IdempotencyRecord,
	cipher: ResultCipher,
): IdempotencyRecord {
	if (!cipher.isEncrypting) return record;
	const { value, older } = record;
	const json = JSON.stringify({ value, response: older?.response });
	if (json === '{}' || json === '{"value":{}}') return record;
	const rest = older && { ...older, response: undefined };
	return { ...record, value: undefined, older: rest, encrypted: cipher.encrypt(json) };
}

/** @throws {FlotillaError} `FLOTILLA_RESULT_UNREADABLE` */
export function decryptedRecord(
	stored: IdempotencyRecord,
	cipher: ResultCipher,
): IdempotencyRecord {
	if (stored.encrypted === undefined) return stored;
	const { value, response } = JSON.parse(cipher.decrypt(stored.encrypted));
	const older = stored.older && { ...stored.older, response };
	return { ...stored, value, older, encrypted: undefined };
}

type Form = Pick<IdempotencyRecord, 'version' | 'since' | 'inputDigest'>;

function formsOf(
	one: Form & { readonly older?: Form | undefined },
): readonly (VersionRange & Form)[] {
	const forms = one.older === undefined ? [one] : [one, one.older];
	return forms
		.filter(({ inputDigest }) => inputDigest !== '')
		.map((form) => ({ ...rangeOf(form), inputDigest: form.inputDigest }));
}

function rangeOf({ version = 1, since = version }: Form): VersionRange {
	return { since, version };
}

/** The retention for work that others repeat without knowing the limits of this process. */
export function platformRetentionMs(limits: Limits): number {
	return Math.max(limits.idempotencyRetentionMs, formatLimits.idempotencyWindowMs);
}

/** The expiry time of a record of such work that is created now. */
export function recordExpiry(nowMs: number, limits: Limits): number {
	return nowMs + platformRetentionMs(limits);
}
