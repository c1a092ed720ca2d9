import { FlotillaError } from '../errors/flotilla-error.ts';
import { formatLimits } from '../host/format-limits.ts';
import type { ClientConnection } from '../transport/client-connection.ts';
import { type FrameKind, frameKind, malformed, parseBody, textOf } from '../transport/frame.ts';
import type { Encodable } from '../transport/frame-writer.ts';
import type { CallContext } from './call-context.ts';
import { callHandler } from './call-request.ts';

interface Waiting {
	resolve(result: IteratorResult<unknown>): void;
	reject(error: unknown): void;
}

/** The items of a streaming result from another instance. At most `streamItemsAhead` are buffered. */
export class RemoteItems implements AsyncIterableIterator<unknown> {
	/** Resolves with the first item or the end; rejects if the call fails before. */
	readonly begun: Promise<void>;
	readonly #connection: ClientConnection;
	readonly #number: number;
	readonly #items: unknown[] = [];
	#waiting: Waiting | undefined;
	#end: { readonly error: unknown } | undefined;
	#taken = 0;
	/** How many of the requested items have not arrived yet. */
	#due: number = formatLimits.streamItemsAhead;
	#begin: Waiting | undefined;

	constructor(
		connection: ClientConnection,
		request: Encodable,
		call: CallContext,
		errorOf: (kind: FrameKind, body: Uint8Array) => unknown,
	) {
		this.#connection = connection;
		this.begun = new Promise<void>((resolve, reject) => {
			this.#begin = { resolve: () => resolve(), reject };
		});
		this.begun.catch(() => {});
		this.#number = connection.request(callHandler, request, {
			frame: (kind, body) => {
				if (kind === frameKind.seen && call.seen?.merge(textOf(body))) return;
				if (kind === frameKind.item) this.#take(body);
				else this.#finish(kind === frameKind.end ? undefined : errorOf(kind, body));
			},
			lost: () => {
				const message = `The connection broke before the streaming result of ${call.operation.address} was complete.`;
				this.#finish(new FlotillaError('FLOTILLA_CONNECTION_LOST', message, { effect: 'none' }));
			},
		});
		call.cancellation.subscribe((reason) => {
			this.#connection.cancel(this.#number, reason.code);
			this.#finish(reason);
		});
	}

	[Symbol.asyncIterator](): this {
		return this;
	}

	next(): Promise<IteratorResult<unknown>> {
		if (this.#items.length > 0) return Promise.resolve(this.#taking(this.#items.shift()));
		if (this.#end !== undefined) {
			const { error } = this.#end;
			this.#end = { error: undefined };
			return error === undefined
				? Promise.resolve({ done: true, value: undefined })
				: Promise.reject(error);
		}
		return new Promise((resolve, reject) => {
			this.#waiting = { resolve, reject };
		});
	}

	return(): Promise<IteratorResult<unknown>> {
		this.#connection.cancel(this.#number, 'FLOTILLA_CANCELLED');
		this.#finish(undefined);
		this.#items.length = 0;
		return Promise.resolve({ done: true, value: undefined });
	}

	#take(body: Uint8Array): void {
		if (this.#due === 0) throw malformed('it is an item that was not requested');
		this.#due -= 1;
		const value = parseBody(body);
		this.#begin?.resolve({ done: true, value: undefined });
		this.#begin = undefined;
		const waiting = this.#waiting;
		this.#waiting = undefined;
		if (waiting === undefined) this.#items.push(value);
		else waiting.resolve(this.#taking(value));
	}

	/** Counts an item that the reader takes. Requests items in batches: a frame for each would cost too much. */
	#taking(value: unknown): IteratorResult<unknown> {
		if (++this.#taken * 2 >= formatLimits.streamItemsAhead) {
			this.#connection.grant(this.#number, this.#taken);
			this.#due += this.#taken;
			this.#taken = 0;
		}
		return { done: false, value };
	}

	#finish(error: unknown): void {
		if (this.#end !== undefined) return;
		this.#end = { error };
		if (error === undefined) this.#begin?.resolve({ done: true, value: undefined });
		else this.#begin?.reject(error);
		const waiting = this.#waiting;
		this.#waiting = undefined;
		if (waiting !== undefined) this.next().then(waiting.resolve, waiting.reject);
	}
}
