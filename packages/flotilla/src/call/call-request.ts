import { type Consistency, isConsistency } from '../context/consistency.ts';
import type { Priority } from '../context/context.ts';
import type { Principal } from '../context/principal.ts';
import {
	duration,
	type Fields,
	fieldsOf,
	isObject,
	optional,
	positive,
	text,
	texts,
	whole,
} from '../transport/fields.ts';
import { malformed } from '../transport/frame.ts';
import type { JobReport } from './job-link.ts';

/** A call between instances, encoded as JSON without the undefined fields. */
export interface CallRequest {
	/** The address of the operation: `orders@1/place`. */
	readonly to: string;
	/** The caller's remaining time in milliseconds. Not a point in time, because clocks differ. */
	readonly timeoutMs: number | undefined;
	readonly traceparent: string;
	readonly tracestate: string | undefined;
	readonly principal: Principal | undefined;
	/** Only in a mesh: the principal as the gateway has signed it. */
	readonly principalToken: string | undefined;
	/** The calling service; `undefined` for calls from outside the fleet. */
	readonly from: string | undefined;
	/** Whether the fleet's own code calls. Otherwise a user does, whose scopes must suffice. */
	readonly internal: true | undefined;
	/** The number of calls above this one. */
	readonly depth: number;
	/** Default: `normal`. */
	readonly priority: Priority | undefined;
	/** Whether a job or a saga calls: see `CallContext.isAccepted`. Background calls need not say so. */
	readonly isAccepted: boolean | undefined;
	/** The address of the client whose request causes the call. */
	readonly clientAddress: string | undefined;
	readonly idempotencyKey: string | undefined;
	/** Whether the command must already have a result, and does not run. */
	readonly onlyRecorded: boolean | undefined;
	/** Whether the caller of a streaming query has the result of a command of the same trace. */
	readonly followsCommand: boolean | undefined;
	/** The transaction of the calling service in which the command takes part: see `Branch`. */
	readonly transaction: string | undefined;
	/** For a streaming result: the number of items that may be sent before the caller requests more. */
	readonly credit: number | undefined;
	/** A missing or unknown level means `strong`. */
	readonly consistency: Consistency | undefined;
	/** The text of the caller's session, if it has one: see `Seen`. */
	readonly seen: string | undefined;
	/** The schema version of the input; 1 if absent. */
	readonly schemaVersion: number | undefined;
	/** Only for a job: the last progress of an earlier attempt, as JSON; empty for none. */
	readonly job: string | undefined;
	/** The input in wire form. It is the last field, so that descriptions of frames show it. */
	readonly input: unknown;
}

/** The name of the handler that runs calls. */
export const callHandler = 'call';

export function encodeRequest(request: CallRequest): string {
	return JSON.stringify(request);
}

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED` */
export function decodeRequest(body: Uint8Array): CallRequest {
	const fields = fieldsOf(body);
	return {
		to: text(fields, 'to'),
		timeoutMs: optional(fields, 'timeoutMs', duration),
		traceparent: text(fields, 'traceparent'),
		tracestate: optional(fields, 'tracestate', text),
		principal: optional(fields, 'principal', principal),
		principalToken: optional(fields, 'principalToken', text),
		from: optional(fields, 'from', text),
		internal: fields.internal === true ? true : undefined,
		depth: whole(fields, 'depth'),
		priority: optional(fields, 'priority', priority),
		isAccepted: fields.isAccepted === true || undefined,
		clientAddress: optional(fields, 'clientAddress', text),
		idempotencyKey: optional(fields, 'idempotencyKey', text),
		onlyRecorded: fields.onlyRecorded === true || undefined,
		followsCommand: fields.followsCommand === true || undefined,
		transaction: optional(fields, 'transaction', transactionId),
		credit: optional(fields, 'credit', whole),
		consistency: isConsistency(fields.consistency) ? fields.consistency : undefined,
		seen: optional(fields, 'seen', text),
		schemaVersion: optional(fields, 'schemaVersion', positive),
		job: optional(fields, 'job', text),
		input: fields.input,
	};
}

/** @param isReplayed Whether the error was recorded for an earlier try. */
export function encodeDeclaredError(code: string, data: unknown, isReplayed: boolean): string {
	return JSON.stringify({ code, isReplayed: isReplayed || undefined, data });
}

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED` */
export function decodeDeclaredError(body: Uint8Array): {
	readonly code: string;
	readonly data: unknown;
	readonly isReplayed: boolean;
} {
	const fields = fieldsOf(body);
	const isReplayed = fields.isReplayed === true;
	return { code: text(fields, 'code'), data: fields.data, isReplayed };
}

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED` */
export function decodeJobReport(body: Uint8Array): JobReport {
	const fields = fieldsOf(body);
	const isSagaRunning = fields.isSagaRunning === true;
	return { progress: optional(fields, 'progress', text), isSagaRunning };
}

/** Databases get the id as a part of a statement. */
export function transactionId(fields: Fields, name: string): string {
	const id = text(fields, name);
	if (/^[a-z0-9-]{1,80}\/[0-9a-f-]{36}$/.test(id)) return id;
	throw malformed(`'${name}' is not the id of a transaction`);
}

function principal(fields: Fields, name: string): Principal {
	const value = fields[name];
	if (!isObject(value)) throw malformed(`'${name}' is not an object`);
	const tenant = optional(value, 'tenant', text);
	return {
		subject: text(value, 'subject'),
		issuer: text(value, 'issuer'),
		...(tenant === undefined ? {} : { tenant }),
		scopes: texts(value, 'scopes'),
	};
}

function priority(fields: Fields, name: string): Priority {
	// A newer version may have more priorities.
	return fields[name] === 'background' ? 'background' : 'normal';
}
