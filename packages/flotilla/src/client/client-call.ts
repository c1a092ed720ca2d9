import type { Operation } from '../contract/compile-operations.ts';
import type { CodedError } from '../errors/coded-error.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import type { limitTable } from '../limits.ts';
import { effectIfLost, failure, lost, UNSURE } from './failure.ts';
import type { Web } from './web.ts';

/** The default of the limit `callTimeoutMs`. A client does not know the limits of its server. */
const DEFAULT_TIMEOUT_MS: (typeof limitTable)['callTimeoutMs']['default'] = 10_000;

/** The longest timer of browsers and Node: 24 days. */
const TIMER_MAX_MS = 2 ** 31 - 1;

/**
 * One call of a client, with its deadline and its reasons to end early. Call `end` in a `finally` block:
 * `using` would add a helper of the bundler to every page.
 */
export class ClientCall {
	readonly operation: Operation;
	readonly #web: Web;
	readonly #controller = new AbortController();
	readonly #caller: AbortSignal | undefined;
	readonly #cancelDeadline: () => void;
	#cancelSilence: () => void = () => {};
	#ended: CodedError | undefined;
	/** Whether the request was sent. Before that, nothing can have taken effect. */
	#isSent = false;

	constructor(
		web: Web,
		operation: Operation,
		options: { readonly timeoutMs?: number; readonly signal?: AbortSignal },
	) {
		this.operation = operation;
		this.#web = web;
		this.#caller = options.signal;
		const { timeoutMs = operation.files?.timeoutMs ?? operation.timeoutMs ?? DEFAULT_TIMEOUT_MS } =
			options;
		if (!(timeoutMs > 0)) throw new TypeError(`timeoutMs is ${timeoutMs}, but must be above 0.`);
		// A longer timer would fire immediately.
		this.#cancelDeadline =
			timeoutMs <= TIMER_MAX_MS
				? web.setTimer(timeoutMs, () => {
						this.#cancel('FLOTILLA_DEADLINE_EXCEEDED', `in ${timeoutMs} ms`);
					})
				: () => {};
		this.#caller?.addEventListener('abort', this.#leave);
		if (this.#caller?.aborted) this.#leave();
	}

	/** The signal for `fetch`: aborts when the call ends early. */
	get signal(): AbortSignal {
		return this.#controller.signal;
	}

	/** The error that ended the call early; `undefined` if none did. */
	get ended(): CodedError | undefined {
		return this.#ended;
	}

	/** Records that the request is being sent, and so may take effect. */
	sending(): void {
		this.#isSent = true;
	}

	/** Waits for a promise. Rejects if the call ends early. */
	async whileOpen<T>(promised: T | Promise<T>): Promise<T> {
		const over = Promise.withResolvers<never>();
		const leave = (): void => over.reject(this.#ended);
		this.signal.addEventListener('abort', leave);
		if (this.signal.aborted) leave();
		try {
			return await Promise.race([promised, over.promise]);
		} finally {
			this.signal.removeEventListener('abort', leave);
		}
	}

	/** Ends the call as lost, unless this method is called again within that time. */
	expectLife(timeoutMs: number): void {
		this.#cancelSilence();
		this.#cancelSilence = this.#web.setTimer(timeoutMs, () => this.#endEarly(lost(this.operation)));
	}

	/** Resolves after that time, or when the call ends early. */
	sleep(forMs: number): Promise<void> {
		return new Promise((resolve) => {
			const go = (): void => {
				cancel();
				this.signal.removeEventListener('abort', go);
				resolve();
			};
			const cancel = this.#web.setTimer(forMs, go);
			this.signal.addEventListener('abort', go);
			if (this.signal.aborted) go();
		});
	}

	/** Stops the timers. */
	end(): void {
		this.#cancelDeadline();
		this.#cancelSilence();
		this.#caller?.removeEventListener('abort', this.#leave);
	}

	readonly #leave = (): void => this.#cancel('FLOTILLA_CANCELLED', 'before it was cancelled');

	#cancel(code: ErrorCode, when: string): void {
		const text = `${this.operation.address} did not respond ${when}. ${UNSURE}`;
		const effect = this.#isSent ? effectIfLost(this.operation) : 'none';
		this.#endEarly(failure(code, effect, this.operation, text));
	}

	#endEarly(why: CodedError): void {
		this.#ended ??= why;
		this.#controller.abort();
	}
}
