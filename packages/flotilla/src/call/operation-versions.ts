import type { Operation } from '../contract/compile-operations.ts';
import type { SentInput } from './sent-input.ts';

/** Consecutive major versions in which an operation means the same, because nothing converts its values between them. */
export interface VersionRange {
	readonly since: number;
	readonly version: number;
}

export function overlap(one: VersionRange, other: VersionRange): boolean {
	return one.since <= other.version && other.since <= one.version;
}

/** A result or a declared error, as a record holds it. */
export interface StoredResponse {
	readonly outcome: string;
	/** The result, or the data of the error, in wire form. */
	readonly value: unknown;
}

/** The major versions in which a service serves one of its operations. */
export interface OperationVersions extends VersionRange {
	/** Converts a response of the current version; `undefined` if that version is not served, or the conversion fails. */
	olderResponse(version: number, response: StoredResponse): StoredResponse | undefined;
	/** Converts a response that an older version has stored; `undefined` if nothing shows what it means in the current one. */
	currentResponse(version: number, response: StoredResponse): StoredResponse | undefined;
}

/** The call of an older version, for which the current one runs. */
export class Forwarding {
	readonly version: number;
	readonly sent: SentInput;
	/** Set if a record has the response in that version. The call of the current one then has no result. */
	replayed: StoredResponse | undefined = undefined;

	constructor({ operation, sent }: { readonly operation: Operation; readonly sent: SentInput }) {
		this.version = operation.version;
		this.sent = sent;
	}
}
