import type { Operation } from '../contract/compile-operations.ts';
import { DeclaredError } from '../contract/declared-error.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { formatLimits } from '../host/format-limits.ts';
import type { Host } from '../host/host.ts';
import type { ClientConnection } from '../transport/client-connection.ts';
import type { Instances } from '../transport/discovery/instances.ts';
import { decodeError } from '../transport/error-body.ts';
import { type FrameKind, frameKind, malformed, parseBody, textOf } from '../transport/frame.ts';
import { Attempts } from './attempts.ts';
import type { CallContext } from './call-context.ts';
import {
	callHandler,
	decodeDeclaredError,
	decodeJobReport,
	encodeRequest,
} from './call-request.ts';
import { RemoteItems } from './remote-items.ts';

/**
 * The handler of an operation that runs elsewhere: sends the call to an instance of the service, and
 * retries with another one where that is safe. The pipeline treats it like a local handler.
 */
export function remoteHandler(
	host: Host,
	instances: Instances,
	operation: Operation,
): (input: never, call: CallContext) => unknown {
	const attempts = new Attempts(host, instances, operation);
	const send = operation.streaming ? stream : respond;
	return (_input, call) => send(attempts, call);
}

function respond(attempts: Attempts, call: CallContext): Promise<unknown> {
	const { command } = call;
	const responded = attempts.untilResponse(call, (connection) => {
		command?.on('begin');
		return ask(connection, call);
	});
	if (command === undefined) return responded;
	return responded.then((value) => {
		command.adopt('done');
		return value;
	});
}

async function* stream(attempts: Attempts, call: CallContext): AsyncGenerator<unknown> {
	yield* await attempts.untilResponse(call, async (connection) => {
		const opened = new RemoteItems(connection, requestOf(call, connection), call, (kind, body) =>
			errorOf(kind, body, call),
		);
		// Only a failure before the first item may be retried with another instance.
		await opened.begun;
		return opened;
	});
}

/** The request of one attempt. All attempts share the idempotency key; the time left is that of the attempt. */
function requestOf(call: CallContext, { mesh }: ClientConnection): string {
	const { operation, remainingMs, sent } = call;
	return encodeRequest({
		to: operation.address,
		// Fractions are slow to write and to read.
		timeoutMs: Number.isFinite(remainingMs) ? Math.ceil(remainingMs) : undefined,
		traceparent: call.trace.traceparent,
		tracestate: call.trace.state,
		principal: call.principal,
		principalToken: call.principal && mesh?.tokenOf(call.principal),
		from: call.peer,
		internal: call.isExternal ? undefined : true,
		depth: call.depth,
		priority: call.priority === 'normal' ? undefined : call.priority,
		idempotencyKey: operation.kind === 'command' ? call.idempotencyKey : undefined,
		onlyRecorded: call.onlyRecorded || undefined,
		followsCommand: call.followsCommand || undefined,
		transaction: call.branch?.transaction,
		credit: operation.streaming ? formatLimits.streamItemsAhead : undefined,
		consistency: call.consistency === 'strong' ? undefined : call.consistency,
		seen: call.seen?.text,
		schemaVersion: sent.schemaVersion === 1 ? undefined : sent.schemaVersion,
		job: call.job && (call.job.lastProgress ?? ''),
		input: sent.input,
	});
}

/** Sends one request. Rejects with the callee's error, or `FLOTILLA_CONNECTION_LOST`. */
function ask(connection: ClientConnection, call: CallContext): Promise<unknown> {
	return new Promise((resolve, reject) => {
		const cancel = (reason: FlotillaError): void => {
			connection.cancel(number, reason.code);
			reject(reason);
		};
		const unsubscribe = (): void => call.cancellation.unsubscribe(cancel);
		const number = connection.request(callHandler, requestOf(call, connection), {
			frame: (kind, body) => {
				if (kind === frameKind.seen && call.seen?.merge(textOf(body))) return;
				if (kind === frameKind.item && call.job) return call.job.report(decodeJobReport(body));
				const isReplay = kind === frameKind.replay;
				if (call.command !== undefined) call.command.source = isReplay ? 'record' : 'handler';
				if (kind === frameKind.reply || isReplay) {
					resolve(body.length === 0 ? undefined : parseBody(body));
				} else reject(errorOf(kind, body, call));
				unsubscribe();
			},
			lost: () => {
				unsubscribe();
				reject(lostError(call.operation));
			},
		});
		call.cancellation.subscribe(cancel);
	});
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
