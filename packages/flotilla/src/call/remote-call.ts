import { hasGeneratedKey } from '../context/identity.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { DeclaredError } from '../contract/declared-error.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { formatLimits } from '../host/format-limits.ts';
import type { Host } from '../host/host.ts';
import type { ClientConnection, Exchange } from '../transport/client-connection.ts';
import type { Instances } from '../transport/discovery/instances.ts';
import { decodeError } from '../transport/error-body.ts';
import { type FrameKind, frameKind, malformed, parseBody, textOf } from '../transport/frame.ts';
import type { Encodable } from '../transport/frame-writer.ts';
import type { AttemptOutcome, SentRequest } from './attempt.ts';
import type { CallContext } from './call-context.ts';
import { callHandler, decodeDeclaredError, decodeReport, encodeRequest } from './call-request.ts';
import type { Deadlines } from './deadlines.ts';
import { RemoteItems } from './remote-items.ts';
import { untilResponse } from './until-response.ts';

export interface RemoteHandlerParts {
	readonly host: Host;
	readonly instances: Instances;
	readonly deadlines: Deadlines;
}

/**
 * The handler of an operation that runs elsewhere: sends the call to an instance of the service, and
 * retries with another one where that is safe. The pipeline treats it like a local handler.
 */
export function remoteHandler(
	{ host, instances, deadlines }: RemoteHandlerParts,
	operation: Operation,
): (input: never, call: CallContext) => unknown {
	const service = instances.service(`${operation.service}@${operation.version}`);
	const parts = { host, limits: instances.limits, deadlines, service, instances };
	const single = { ...parts, send: sendCall };
	const streaming = { ...parts, send: openStream };
	if (!operation.streaming) return (_input, call) => untilResponse(single, call);
	return async function* (_input, call) {
		yield* await untilResponse(streaming, call);
	};
}

function openStream(
	connection: ClientConnection,
	call: CallContext,
	outcome: AttemptOutcome<RemoteItems>,
): SentRequest {
	const items = new RemoteItems(connection, requestOf(call, connection), call, (kind, body) =>
		errorOf(kind, body, call),
	);
	// Only a failure before the first item may be retried with another instance.
	items.begun.then(
		() => outcome.succeeded(items),
		(error) => outcome.failed(error),
	);
	return { abandon: () => void items.return() };
}

/** The request of one attempt. All attempts share the idempotency key; the time left is that of the attempt. */
function requestOf(call: CallContext, { mesh }: ClientConnection): Encodable {
	const { operation, remainingMs, sent } = call;
	return encodeRequest({
		to: operation.address,
		timeoutMs: Number.isFinite(remainingMs) ? Math.ceil(remainingMs) : undefined,
		trace: call.trace,
		principal: call.principal,
		principalToken: call.principal && mesh?.tokenOf(call.principal),
		from: call.peer,
		internal: call.isExternal ? undefined : true,
		depth: call.depth,
		priority: call.priority === 'normal' ? undefined : call.priority,
		isAccepted: call.isAccepted || undefined,
		clientAddress: call.clientAddress,
		operatorRetries: call.operatorRetries || undefined,
		idempotencyKey: operation.kind === 'command' ? call.idempotencyKey : undefined,
		origin: operation.kind === 'command' && hasGeneratedKey(call.origin) ? call.origin : undefined,
		onlyRecorded: call.onlyRecorded || undefined,
		followsCommand: call.followsCommand || undefined,
		readsWhile: call.readsWhile,
		transaction: call.branch?.transaction,
		credit: operation.streaming ? formatLimits.streamItemsAhead : undefined,
		consistency: call.consistency === 'strong' ? undefined : call.consistency,
		seen: call.seen?.text,
		schemaVersion: sent.schemaVersion === 1 ? undefined : sent.schemaVersion,
		lastProgress: call.supervisor && (call.supervisor.lastProgress ?? ''),
		input: sent.input,
	});
}

function sendCall(
	connection: ClientConnection,
	call: CallContext,
	outcome: AttemptOutcome<unknown>,
): SentRequest {
	const exchange = new CallExchange(connection, call, outcome);
	exchange.send();
	return exchange;
}

/** One request with a single result. It fails with the callee's error, or `FLOTILLA_CONNECTION_LOST`. */
class CallExchange implements Exchange, SentRequest {
	readonly #connection: ClientConnection;
	readonly #call: CallContext;
	readonly #outcome: AttemptOutcome<unknown>;
	#number = 0;

	constructor(connection: ClientConnection, call: CallContext, outcome: AttemptOutcome<unknown>) {
		this.#connection = connection;
		this.#call = call;
		this.#outcome = outcome;
	}

	send(): void {
		const request = requestOf(this.#call, this.#connection);
		this.#number = this.#connection.request(callHandler, request, this);
		this.#call.cancellation.subscribe(this.#cancel);
	}

	frame(kind: FrameKind, body: Uint8Array): void {
		const call = this.#call;
		if (kind === frameKind.seen && call.seen?.merge(textOf(body))) return;
		if (kind === frameKind.item && call.supervisor) {
			call.supervisor.report(decodeReport(body));
			return;
		}
		const isReplay = kind === frameKind.replay;
		if (call.command !== undefined) call.command.source = isReplay ? 'record' : 'handler';
		if (kind === frameKind.reply || isReplay) {
			this.#succeed(body.length === 0 ? undefined : parseBody(body));
		} else this.#fail(errorOf(kind, body, call));
	}

	lost(): void {
		this.#fail(lostError(this.#call.operation));
	}

	abandon(): void {
		this.#call.cancellation.unsubscribe(this.#cancel);
		this.#connection.cancel(this.#number, 'FLOTILLA_CANCELLED');
	}

	readonly #cancel = (reason: FlotillaError): void => {
		this.#connection.cancel(this.#number, reason.code);
		this.#outcome.failed(reason);
	};

	#succeed(result: unknown): void {
		this.#call.cancellation.unsubscribe(this.#cancel);
		this.#outcome.succeeded(result);
	}

	#fail(error: Error): void {
		this.#call.cancellation.unsubscribe(this.#cancel);
		this.#outcome.failed(error);
	}
}

/**
 * Decodes the error in a frame: a declared error, or an error of the platform with its operation.
 *
 * @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED`
 */
function errorOf(kind: FrameKind, body: Uint8Array, { operation, command }: CallContext): Error {
	if (kind === frameKind.rejection) {
		const { code, data, isReplayed } = decodeDeclaredError(body);
		if (command !== undefined) command.source = isReplayed ? 'record' : 'handler';
		return new DeclaredError(operation.address, code, data);
	}
	if (kind !== frameKind.error) throw malformed(`its kind ${kind} is not a response`);
	return decodeError(body);
}

function lostError({ address, kind }: Operation): FlotillaError {
	const message = `The connection broke before the response from ${address} arrived.`;
	const effect = kind === 'query' ? 'none' : 'unknown';
	return new FlotillaError('FLOTILLA_CONNECTION_LOST', message, {
		effect,
		details: { interrupted: address },
	});
}
