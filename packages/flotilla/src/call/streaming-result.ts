import { captureAsyncContext, type InAsyncContext } from '../context/async-context.ts';
import { runInContext } from '../context/current.ts';
import type { Checked, WireSchema } from '../contract/schema.ts';
import { checkWhole } from '../contract/union-values.ts';
import { wireForm } from '../contract/wire-form.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { CallAdmission } from './admission/call-admission.ts';
import type { CallContext } from './call-context.ts';
import { deadlineError, stoppingError } from './cancellation-errors.ts';
import type { Deadlines, Expiring } from './deadlines.ts';
import { failureOf, invalid } from './failure.ts';

export interface StreamingParts {
	readonly call: CallContext;
	/** Enters the async context of the caller. The code that reads or ends the stream may have another. */
	readonly asCaller: InAsyncContext;
	/** Whether the values are returned in wire form. */
	readonly wire: boolean;
	readonly deadlines: Deadlines;
	/** Decides when the handler may start. Absent if it runs in another process. */
	readonly admission: Pick<CallAdmission, 'admit'> | undefined;
	readonly run: (input: never, call: never) => unknown;
	/** Called once, when the stream has ended, with its error if it failed. */
	readonly ended: (error: unknown) => void;
}

interface Waiting {
	resolve(result: IteratorResult<unknown>): void;
	reject(error: unknown): void;
}

const done: IteratorResult<unknown> = Object.freeze({ done: true, value: undefined });

/** Most streams end this way, so they share the error instead of capturing a stack trace each. */
const readerLeft = new FlotillaError('FLOTILLA_CANCELLED', 'The reader left the streaming result.');

/**
 * A streaming result while it is read. It is not an async generator, because `return()` of a generator
 * waits for the pending `next()`: a reader that leaves would wait for the next value, which may never
 * come.
 */
export class StreamingResult implements AsyncIterableIterator<unknown>, Expiring {
	readonly deadlineMs: number;
	slot = -1;
	after: Expiring | undefined = undefined;
	before: Expiring | undefined = undefined;
	readonly #parts: StreamingParts;
	/** The iterator of the handler; `undefined` before the first `next()`, and after its end. */
	#values: AsyncIterator<unknown> | undefined;
	/** Enters the async context of the handler. */
	#asHandler: InAsyncContext | undefined;
	#waiting: Waiting | undefined;
	#ended = false;
	/** The error that ended the stream early; thrown once. */
	#failure: unknown;

	constructor(parts: StreamingParts) {
		this.#parts = parts;
		this.deadlineMs = parts.call.deadlineMs;
		parts.deadlines.add(this);
		parts.call.cancellation.subscribe((reason) => this.#fail(reason));
	}

	[Symbol.asyncIterator](): this {
		return this;
	}

	next(): Promise<IteratorResult<unknown>> {
		if (this.#failure !== undefined) {
			const failure = this.#failure;
			this.#failure = undefined;
			return Promise.reject(failure);
		}
		if (this.#ended) return Promise.resolve(done);
		if (this.#waiting !== undefined) {
			return Promise.reject(new TypeError('a streaming result allows only one pending next()'));
		}
		const waiting = Promise.withResolvers<IteratorResult<unknown>>();
		this.#waiting = waiting;
		if (this.#values === undefined) this.#start().catch(this.#threw);
		else this.#pull();
		return waiting.promise;
	}

	/** Ends the stream for its reader. The handler learns it by its signal, and by `return()` once it is idle. */
	return(): Promise<IteratorResult<unknown>> {
		if (!this.#ended) {
			this.#end(undefined);
			this.#parts.call.cancellation.cancel(readerLeft);
		}
		return Promise.resolve(done);
	}

	expire(why: 'deadline' | 'closing'): void {
		const { operation, cancellation } = this.#parts.call;
		const error = why === 'deadline' ? deadlineError(operation) : stoppingError(operation);
		this.#fail(error);
		cancellation.cancel(error);
	}

	async #start(): Promise<void> {
		this.#values = await this.#open();
		if (this.#values === undefined) return;
		if (this.#ended) this.#leaveHandler();
		else this.#pull();
	}

	/** Callbacks take a value from here to the reader: each async function on its way would cost two promises. */
	#pull(): void {
		try {
			Promise.resolve(this.#inCall(this.#askHandler)).then(this.#take, this.#handlerThrew);
		} catch (error) {
			this.#handlerThrew(error);
		}
	}

	readonly #askHandler = () => (this.#values as AsyncIterator<unknown>).next();

	readonly #take = (next: IteratorResult<unknown>): void => {
		try {
			if (next.done) this.#values = undefined;
			if (this.#ended) return;
			if (next.done) this.#end(undefined);
			else this.#check(next.value);
		} catch (error) {
			this.#threw(error);
		}
	};

	readonly #handlerThrew = (error: unknown): void => {
		this.#values = undefined;
		this.#threw(error);
	};

	readonly #threw = (error: unknown): void =>
		this.#fail(failureOf(this.#parts.call, error, this.#parts.wire));

	/** The handler's values; `undefined` when the stream has ended or the input is invalid. */
	async #open(): Promise<AsyncIterator<unknown> | undefined> {
		const { call, admission, run } = this.#parts;
		const { operation } = call;
		const checked: Checked = (await (operation.input &&
			checkWhole(operation.input, call.input))) ?? { value: undefined };
		if (checked.issues !== undefined) {
			this.#fail(invalid('FLOTILLA_INPUT_INVALID', operation, 'The input', checked.issues));
			return undefined;
		}
		const admitted = this.#ended ? undefined : admission?.admit(call);
		if (admitted !== undefined) await admitted;
		if (this.#ended) return undefined;
		const values = await this.#inCall(() => run(checked.value as never, call as never));
		return this.#inCall(() => (values as AsyncIterable<unknown>)[Symbol.asyncIterator]());
	}

	#check(value: unknown): void {
		const checked = checkWhole(this.#parts.call.operation.output as WireSchema, value);
		if (checked instanceof Promise)
			checked.then((later) => this.#deliver(value, later)).catch(this.#threw);
		else this.#deliver(value, checked);
	}

	#deliver(value: unknown, checked: Checked): void {
		const { operation } = this.#parts.call;
		const output = operation.output as WireSchema;
		if (checked.issues !== undefined) {
			this.#fail(invalid('FLOTILLA_OUTPUT_INVALID', operation, 'A value', checked.issues));
			return;
		}
		const { wire } = this.#parts;
		this.#settle({
			done: false,
			value: wire ? wireForm(output, value, checked.value) : checked.value,
		});
	}

	#settle(result: IteratorResult<unknown>): void {
		const waiting = this.#waiting;
		this.#waiting = undefined;
		waiting?.resolve(result);
	}

	#fail(error: unknown): void {
		if (this.#ended) return;
		const waiting = this.#waiting;
		this.#waiting = undefined;
		if (waiting === undefined) this.#failure = error;
		else waiting.reject(error);
		this.#end(error);
	}

	#end(error: unknown): void {
		this.#ended = true;
		this.#parts.deadlines.remove(this);
		this.#leaveHandler();
		this.#settle(done);
		this.#parts.ended(error);
	}

	/** Calls `return()` without awaiting it: a busy generator reacts only at its next `yield`. */
	#leaveHandler(): void {
		const values = this.#values;
		this.#values = undefined;
		const leave = async (): Promise<void> => {
			await values?.return?.();
		};
		this.#inCall(leave).catch(() => {});
	}

	#inCall<T>(work: () => T): T {
		const { asCaller, call } = this.#parts;
		this.#asHandler ??= asCaller(() =>
			runInContext(call, captureAsyncContext, undefined, undefined),
		);
		return this.#asHandler(work);
	}
}
