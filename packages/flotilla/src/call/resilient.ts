/** The limits on requests to an external server. */
export interface ResilienceOptions {
	/** The maximum number of requests in flight; further ones fail with `FLOTILLA_OVERLOADED`. Default: 100. */
	readonly concurrency?: number;
	/** The timeout of each attempt, in milliseconds. Default: 10_000. */
	readonly attemptTimeoutMs?: number;
	/**
	 * How many times a failed request is retried. Default: 0. The failed attempt may have taken effect, so give the
	 * other side a key that is the same each time, such as `call.commandId`.
	 */
	readonly retries?: number;
}

/** Protects this process from a slow or unavailable external server, and that server from this process. */
export interface ResilientCaller {
	/**
	 * Runs `work`, which rejects when the server fails: `fetch` resolves with a status of 503, too. A declared error is
	 * a valid response, and is neither retried nor counted as a failure.
	 *
	 * Rejects with the last error of `work`; `FLOTILLA_DEADLINE_EXCEEDED` when it times out;
	 * `FLOTILLA_OVERLOADED` or `FLOTILLA_UNAVAILABLE`, without an attempt, when too many are in progress or have failed.
	 *
	 * @param work Gets a signal that aborts after `attemptTimeoutMs`, and when the caller stops waiting.
	 */
	run<T>(work: (signal: AbortSignal) => Promise<T> | T): Promise<T>;
}
