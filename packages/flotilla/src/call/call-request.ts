import { type Consistency, isConsistency } from '../context/consistency.ts';
import type { Priority } from '../context/context.ts';
import { isOriginKind, type WorkOrigin } from '../context/identity.ts';
import type { Principal } from '../context/principal.ts';
import { TraceContext } from '../context/trace-context.ts';
import {
	type Fields,
	fieldsOf,
	isObject,
	object,
	optional,
	positive,
	text,
	texts,
	whole,
} from '../transport/fields.ts';
import { malformed, parseBody, textOf } from '../transport/frame.ts';
import type { Encodable } from '../transport/frame-writer.ts';
import type { CallReport } from './supervisor.ts';

/** A call between instances, as docs/reference/wire.md describes it. */
export interface CallRequest {
	/** The address of the operation: `orders@1/place`. */
	readonly to: string;
	/** The caller's remaining time in milliseconds. Not a point in time, because clocks differ. */
	readonly timeoutMs?: number | undefined;
	/** Without one, the callee starts a trace. */
	readonly trace?: TraceContext | undefined;
	readonly principal?: Principal | undefined;
	/** Only in a mesh: the principal as the gateway has signed it. */
	readonly principalToken?: string | undefined;
	/** The calling service; `undefined` for calls from outside the fleet. */
	readonly from?: string | undefined;
	/** Whether the fleet's own code calls. Otherwise a user does, whose scopes must suffice. */
	readonly internal?: true | undefined;
	/** The number of calls above this one, 0 to 255. */
	readonly depth: number;
	/** Default: `normal`. */
	readonly priority?: Priority | undefined;
	/** Whether stored work calls: see `CallContext.isAccepted`. Background calls need not say so. */
	readonly isAccepted?: boolean | undefined;
	/** The address of the client whose request causes the call. */
	readonly clientAddress?: string | undefined;
	/** See `CallContext.operatorRetries`; 0 if absent. */
	readonly operatorRetries?: number | undefined;
	readonly idempotencyKey?: string | undefined;
	/** Absent if the caller has chosen the key. */
	readonly origin?: WorkOrigin | undefined;
	/** Whether the command must already have a result, and does not run. */
	readonly onlyRecorded?: boolean | undefined;
	/** Whether the caller of a streaming query has the result of a command of the same trace. */
	readonly followsCommand?: boolean | undefined;
	/** The caller of a streaming query leaves after the first item whose fields do not have these values. */
	readonly readsWhile?: Fields | undefined;
	/** The transaction of the calling service in which the command takes part: see `Branch`. */
	readonly transaction?: string | undefined;
	/** For a streaming result: the number of items that may be sent before the caller requests more. */
	readonly credit?: number | undefined;
	/** A missing or unknown level means `strong`. */
	readonly consistency?: Consistency | undefined;
	/** The text of the caller's session, if it has one: see `Seen`. */
	readonly seen?: string | undefined;
	/** The schema version of the input; 1 if absent. */
	readonly schemaVersion?: number | undefined;
	/** Only for a call with a `Supervisor`: the last progress of an earlier attempt, as JSON; empty for none. */
	readonly lastProgress?: string | undefined;
	/** The input in wire form. */
	readonly input?: unknown;
}

/** The name of the handler that runs calls. */
export const callHandler = 'call';

/** The offsets of the fields that every call has. The address, the options and the input follow them. */
const head = {
	ids: 0,
	timeout: 24,
	flags: 32,
	depth: 33,
	addressSize: 34,
	optionsSize: 36,
	end: 40,
};

const flag = {
	sampled: 1,
	internal: 2,
	background: 4,
	onlyRecorded: 8,
	followsCommand: 16,
	accepted: 32,
};

export function encodeRequest(request: CallRequest): Encodable {
	return new EncodedRequest(request);
}

class EncodedRequest implements Encodable {
	readonly sizeBytes: number;
	readonly #request: CallRequest;
	readonly #addressAndOptions: string;
	readonly #input: string;
	readonly #addressBytes: number;
	readonly #optionsBytes: number;

	constructor(request: CallRequest) {
		const options = optionsText(request);
		this.#request = request;
		this.#addressAndOptions = request.to + options;
		this.#input = JSON.stringify(request.input) ?? '';
		this.#addressBytes = Buffer.byteLength(request.to);
		this.#optionsBytes = Buffer.byteLength(options);
		this.sizeBytes = this.#inputOffset + Buffer.byteLength(this.#input);
	}

	get #inputOffset(): number {
		return head.end + this.#addressBytes + this.#optionsBytes;
	}

	writeTo(bytes: Buffer, at: number): void {
		const { trace, timeoutMs, depth } = this.#request;
		const view = new DataView(bytes.buffer, bytes.byteOffset + at, head.end);
		if (trace === undefined) bytes.fill(0, at + head.ids, at + head.timeout);
		else trace.writeIds(view, head.ids);
		view.setFloat64(head.timeout, timeoutMs ?? Number.POSITIVE_INFINITY);
		view.setUint8(head.flags, flagsOf(this.#request));
		view.setUint8(head.depth, Math.min(depth, 255));
		view.setUint16(head.addressSize, this.#addressBytes);
		view.setUint32(head.optionsSize, this.#optionsBytes);
		bytes.write(this.#addressAndOptions, at + head.end);
		bytes.write(this.#input, at + this.#inputOffset);
	}
}

function flagsOf(request: CallRequest): number {
	return (
		(request.trace?.sampled ? flag.sampled : 0) |
		(request.internal ? flag.internal : 0) |
		(request.priority === 'background' ? flag.background : 0) |
		(request.onlyRecorded ? flag.onlyRecorded : 0) |
		(request.followsCommand ? flag.followsCommand : 0) |
		(request.isAccepted ? flag.accepted : 0)
	);
}

/** The fields that only some calls have, as JSON; empty if this call has none. */
function optionsText(request: CallRequest): string {
	const json = JSON.stringify({
		from: request.from,
		principal: request.principal,
		principalToken: request.principalToken,
		clientAddress: request.clientAddress,
		operatorRetries: request.operatorRetries,
		idempotencyKey: request.idempotencyKey,
		origin: request.origin,
		transaction: request.transaction,
		credit: request.credit,
		readsWhile: request.readsWhile,
		consistency: request.consistency,
		seen: request.seen,
		schemaVersion: request.schemaVersion,
		job: request.lastProgress,
		tracestate: request.trace?.state,
	});
	return json === '{}' ? '' : json;
}

const noOptions: Fields = Object.freeze({});

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED` */
export function decodeRequest(body: Uint8Array): CallRequest {
	if (body.length < head.end) throw malformed('it is shorter than the head of a call');
	const view = new DataView(body.buffer, body.byteOffset, head.end);
	const optionsAt = head.end + view.getUint16(head.addressSize);
	const inputAt = optionsAt + view.getUint32(head.optionsSize);
	if (inputAt > body.length) throw malformed('its address and options end after the frame');
	const timeoutMs = view.getFloat64(head.timeout);
	if (!(timeoutMs >= 0)) throw malformed('its timeout is negative or not a number');
	const flags = view.getUint8(head.flags);
	const options = inputAt === optionsAt ? noOptions : fieldsOf(body.subarray(optionsAt, inputAt));
	const tracestate = optional(options, 'tracestate', text);
	const sampled = (flags & flag.sampled) !== 0;
	return {
		to: textOf(body.subarray(head.end, optionsAt)),
		timeoutMs: timeoutMs === Number.POSITIVE_INFINITY ? undefined : timeoutMs,
		trace: TraceContext.readIds(view, head.ids, { sampled, tracestate }),
		principal: optional(options, 'principal', principal),
		principalToken: optional(options, 'principalToken', text),
		from: optional(options, 'from', text),
		internal: (flags & flag.internal) !== 0 || undefined,
		depth: view.getUint8(head.depth),
		priority: (flags & flag.background) !== 0 ? 'background' : undefined,
		isAccepted: (flags & flag.accepted) !== 0 || undefined,
		clientAddress: optional(options, 'clientAddress', text),
		operatorRetries: optional(options, 'operatorRetries', whole),
		idempotencyKey: optional(options, 'idempotencyKey', text),
		origin: optional(options, 'origin', origin),
		onlyRecorded: (flags & flag.onlyRecorded) !== 0 || undefined,
		followsCommand: (flags & flag.followsCommand) !== 0 || undefined,
		transaction: optional(options, 'transaction', transactionId),
		credit: optional(options, 'credit', whole),
		readsWhile: optional(options, 'readsWhile', object),
		consistency: isConsistency(options.consistency) ? options.consistency : undefined,
		seen: optional(options, 'seen', text),
		schemaVersion: optional(options, 'schemaVersion', positive),
		lastProgress: optional(options, 'job', text),
		input: inputAt === body.length ? undefined : parseBody(body.subarray(inputAt)),
	};
}

/** @param isReplayed Whether the error was recorded for an earlier attempt. */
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
export function encodeReport({ progress, isDelegated }: CallReport): string {
	return JSON.stringify({ progress, isSagaRunning: isDelegated });
}

export function decodeReport(body: Uint8Array): CallReport {
	const fields = fieldsOf(body);
	const isDelegated = fields.isSagaRunning === true;
	return { progress: optional(fields, 'progress', text), isDelegated };
}

/** Databases get the id as a part of a statement. */
export function transactionId(fields: Fields, name: string): string {
	const id = text(fields, name);
	if (/^[a-z0-9-]{1,80}\/[0-9a-f-]{36}$/.test(id)) return id;
	throw malformed(`'${name}' is not the id of a transaction`);
}

function principal(fields: Fields, name: string): Principal {
	const value = object(fields, name);
	const tenant = optional(value, 'tenant', text);
	const subject = text(value, 'subject');
	const issuer = text(value, 'issuer');
	const scopes = texts(value, 'scopes');
	return tenant === undefined ? { subject, issuer, scopes } : { subject, issuer, tenant, scopes };
}

function origin(fields: Fields, name: string): WorkOrigin {
	const value = fields[name];
	if (!isObject(value) || !isOriginKind(value.kind)) throw malformed(`'${name}' is not an origin`);
	return {
		kind: value.kind,
		atMs: optional(value, 'atMs', whole),
		holder: optional(value, 'holder', text),
		takesGuests: value.takesGuests === true || undefined,
		isBelowStored: value.isBelowStored === true || undefined,
		hasVersionedIds: value.hasVersionedIds === true || undefined,
	};
}
