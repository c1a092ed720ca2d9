import { Cancellation } from '../context/cancellation.ts';
import { Seen } from '../context/consistency.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { isDeclaredError } from '../contract/declared-error.ts';
import { type ErrorCode, errorTable } from '../errors/error-table.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { checkServes } from '../transport/discovery/check-serves.ts';
import type { IncomingRequest, Peer } from '../transport/incoming-request.ts';
import type { InvokeOptions } from './call-context.ts';
import type { CallPipeline } from './call-pipeline.ts';
import {
	type CallRequest,
	decodeRequest,
	encodeDeclaredError,
	encodeReport,
} from './call-request.ts';
import { ItemFlow } from './item-flow.ts';
import { isPending } from './pending-result.ts';
import type { Supervisor } from './supervisor.ts';

/** Runs the calls of other instances. */
export class CallServer {
	readonly #pipeline: CallPipeline;

	constructor(pipeline: CallPipeline) {
		this.#pipeline = pipeline;
	}

	/** Handles a call request. Sends exactly one response, even after a failure. */
	call(body: Uint8Array, incoming: IncomingRequest): void {
		const request = decodeRequest(body);
		const operation = this.#pipeline.localOperation(request.to);
		try {
			this.#checkClaims(incoming.peer, request, operation);
		} catch (error) {
			incoming.error(error as FlotillaError);
			return;
		}
		if (operation === undefined) {
			const message = `${request.to} does not run in this process, or is stopping.`;
			incoming.error(new FlotillaError('FLOTILLA_UNAVAILABLE', message));
			return;
		}
		const cancellation = new Cancellation();
		const cancel = (code: string): void => cancellation.cancel(cancelled(operation, code));
		incoming.onCancel = cancel;
		if (operation.streaming) void this.#stream(operation, request, cancellation, incoming);
		else this.#respond(operation, request, cancellation, incoming);
	}

	#checkClaims(peer: Peer, request: CallRequest, operation: Operation | undefined): void {
		const { from, transaction } = request;
		if (from !== undefined) checkServes(peer, from, 'call in its name');
		if (peer.certified === undefined || operation === undefined) return;
		const coordinator = transaction?.split('/')[0];
		if (coordinator !== undefined) checkServes(peer, coordinator, 'add to its transactions');
		this.#pipeline.mesh?.checkClaims(peer.certified, request, operation);
	}

	/** Not async: an async function would keep the request and the options alive until the response. See `OpenedCall`. */
	#respond(
		operation: Operation,
		request: CallRequest,
		cancellation: Cancellation,
		incoming: IncomingRequest,
	): void {
		let isReplayed = false;
		const onReplay = (): void => {
			isReplayed = true;
		};
		const fail = (error: unknown): void => reject(operation, error, incoming, isReplayed);
		const reply = (result: unknown): void => {
			try {
				const body = result === undefined ? '' : JSON.stringify(result);
				if (isReplayed) incoming.replay(body);
				else incoming.reply(body);
			} catch (error) {
				fail(error);
			}
		};
		try {
			const options = optionsOf(request, cancellation, incoming, onReplay);
			this.#pipeline.invoke(operation, request.input, options).then(reply, fail);
		} catch (error) {
			fail(error);
		}
	}

	async #stream(
		operation: Operation,
		request: CallRequest,
		cancellation: Cancellation,
		incoming: IncomingRequest,
	): Promise<void> {
		const { input, credit = 1, readsWhile } = request;
		const options = optionsOf(request, cancellation, incoming);
		const flow = new ItemFlow(incoming, cancellation, credit);
		try {
			const items = this.#pipeline.stream(operation, input, options)[Symbol.asyncIterator]();
			const cancel = (code: string): void => {
				// A reader may leave a stream early, which is no failure, as within one process.
				if (code === 'FLOTILLA_CANCELLED') void items.return?.();
				else cancellation.cancel(cancelled(operation, code));
			};
			incoming.onCancel = cancel;
			for await (const item of { [Symbol.asyncIterator]: () => items }) {
				// If `permit` returns false, the next item reports the reason.
				const permit = flow.permit();
				if (permit !== true && !(await permit)) continue;
				incoming.item(JSON.stringify(item));
				// Before the handler is closed, so that the end leaves in the packet of the item.
				if (readsWhile !== undefined && !isPending(item, readsWhile)) return incoming.end();
			}
			incoming.end();
		} catch (error) {
			reject(operation, error, incoming);
		}
	}
}

function optionsOf(
	request: CallRequest,
	cancellation: Cancellation,
	incoming: IncomingRequest,
	onReplay?: () => void,
): InvokeOptions {
	const { timeoutMs, principal, trace, from, depth, priority } = request;
	const { transaction } = request;
	const { instance } = incoming.peer;
	const branch = transaction === undefined ? undefined : { transaction, instance };
	return {
		timeoutMs,
		principal,
		isExternal: request.internal !== true,
		trace,
		idempotencyKey: request.idempotencyKey,
		origin: request.origin,
		schemaVersion: request.schemaVersion ?? 1,
		onlyRecorded: request.onlyRecorded,
		followsCommand: request.followsCommand,
		consistency: request.consistency,
		seen: sessionOf(request, incoming),
		supervisor: supervisorOf(request, incoming),
		cancellation,
		clientAddress: request.clientAddress,
		operatorRetries: request.operatorRetries,
		remote: { peer: from, depth, priority, branch, isAccepted: request.isAccepted },
		wire: true,
		onReplay,
	};
}

/** The reports for a supervisor travel as items before its response. */
function supervisorOf(
	{ lastProgress }: CallRequest,
	incoming: IncomingRequest,
): Supervisor | undefined {
	if (lastProgress === undefined) return undefined;
	return {
		lastProgress: lastProgress === '' ? undefined : lastProgress,
		report: (report) => incoming.item(encodeReport(report)),
	};
}

/** Parses the caller's session, and sends it back whenever it advances. A token of a newer format is ignored, which makes causal reads strong. */
function sessionOf(request: CallRequest, incoming: IncomingRequest): Seen | undefined {
	const seen = request.seen === undefined ? undefined : Seen.parse(request.seen);
	if (seen === undefined) return undefined;
	const report = (): void => incoming.seen(seen.text);
	seen.onAdvance = report;
	return seen;
}

function cancelled({ address }: Operation, code: string): FlotillaError {
	const known = Object.hasOwn(errorTable, code) ? (code as ErrorCode) : 'FLOTILLA_CANCELLED';
	return new FlotillaError(known, `The caller of ${address} cancelled the call.`);
}

/** Responds with an error. If the error itself is too large, sends a short one instead. */
function reject(
	operation: Operation,
	error: unknown,
	incoming: IncomingRequest,
	isReplayed = false,
): void {
	try {
		if (isDeclaredError(error))
			incoming.reject(encodeDeclaredError(error.code, error.data, isReplayed));
		else incoming.error(platformError(operation, error));
	} catch (tooLarge) {
		incoming.error(platformError(operation, tooLarge));
	}
}

function platformError({ address, kind }: Operation, error: unknown): FlotillaError {
	if (!isFlotillaError(error)) {
		const details = { operation: address };
		return new FlotillaError('FLOTILLA_HANDLER_FAILED', `${address} failed.`, {
			effect: 'unknown',
			details,
			cause: error,
		});
	}
	if (error.code !== 'FLOTILLA_BODY_TOO_LARGE' || kind === 'query') return error;
	// The command ran; only its result is too large to send.
	const message = `${address} ran, but its result is too large to send.`;
	return new FlotillaError(error.code, message, { effect: 'done', cause: error });
}
