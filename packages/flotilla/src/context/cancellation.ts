import { FlotillaError } from '../errors/flotilla-error.ts';
import { captureAsyncContext, type InAsyncContext } from './async-context.ts';

/**
 * A request to stop some work. It spreads from a caller to everything that it called. Work that
 * ignores it continues, but nobody awaits the result.
 */
export class Cancellation {
	#reason: FlotillaError | undefined;
	/** Most calls have one listener, which needs no set. */
	#first: ((reason: FlotillaError) => void) | undefined;
	#listeners: Set<(reason: FlotillaError) => void> | undefined;
	#controller: AbortController | undefined;
	/** The context of the code that first read `signal`. */
	#asReader: InAsyncContext | undefined;

	/** The reason, once cancelled. */
	get reason(): FlotillaError | undefined {
		return this.#reason;
	}

	/** Cancels. Only the first reason counts. */
	cancel(reason: FlotillaError): void {
		if (this.#reason !== undefined) return;
		this.#reason = reason;
		const first = this.#first;
		const listeners = this.#listeners;
		this.#first = undefined;
		this.#listeners = undefined;
		this.#abort(reason);
		first?.(reason);
		for (const listener of listeners ?? []) listener(reason);
	}

	/** Calls `listener` once when cancelled; immediately if it already is. */
	subscribe(listener: (reason: FlotillaError) => void): void {
		if (this.#reason !== undefined) {
			listener(this.#reason);
			return;
		}
		if (this.#listeners === undefined) this.#first ??= listener;
		if (this.#first === listener) return;
		this.#listeners ??= new Set();
		this.#listeners.add(listener);
	}

	unsubscribe(listener: (reason: FlotillaError) => void): void {
		if (this.#first === listener) this.#first = undefined;
		else this.#listeners?.delete(listener);
	}

	/** The cancellation as an `AbortSignal`, created on first use because most calls never need it. */
	get signal(): AbortSignal {
		if (this.#controller === undefined) {
			this.#controller = new AbortController();
			this.#asReader = captureAsyncContext();
			if (this.#reason !== undefined) this.#controller.abort(this.#reason);
		}
		return this.#controller.signal;
	}

	/**
	 * Runs the listeners in the context in which the signal was first read: the code that cancels may be a
	 * timer or another call, and listeners must not act in its name.
	 */
	#abort(reason: FlotillaError): void {
		const controller = this.#controller;
		if (controller === undefined) return;
		this.#asReader?.(() => controller.abort(reason));
	}

	/** Creates a cancellation that follows the first of some others, until it is disposed. */
	static any(
		causes: readonly (Cancellation | undefined)[],
	): Disposable & { readonly cancellation: Cancellation } {
		const cancellation = new Cancellation();
		const cancel = (reason: FlotillaError): void => cancellation.cancel(reason);
		for (const cause of causes) cause?.subscribe(cancel);
		const release = (): void => {
			for (const cause of causes) cause?.unsubscribe(cancel);
		};
		return { cancellation, [Symbol.dispose]: release };
	}

	/** Creates a cancellation that follows `signal` until `release` is called. */
	static follow(signal: AbortSignal): { cancellation: Cancellation; release: () => void } {
		const cancellation = new Cancellation();
		const abort = (): void => {
			cancellation.cancel(
				new FlotillaError('FLOTILLA_CANCELLED', 'The caller aborted.', { cause: signal.reason }),
			);
		};
		if (signal.aborted) abort();
		else signal.addEventListener('abort', abort, { once: true });
		return { cancellation, release: () => signal.removeEventListener('abort', abort) };
	}
}

/** Settles like `work`, or rejects as soon as the caller cancels. */
export function unlessCancelled<T>(cancellation: Cancellation, work: Promise<T>): Promise<T> {
	return new Promise((resolve, reject) => {
		cancellation.subscribe(reject);
		work.then(resolve, reject).finally(() => cancellation.unsubscribe(reject));
	});
}
