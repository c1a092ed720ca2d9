/** The bounds of the requests to a server outside of the fleet. */
export interface ResilienceOptions {
	/** The most requests in progress; further ones fail with `FLOTILLA_OVERLOADED`. 100 when absent. */
	readonly concurrency?: number;
	/** The time after which an unanswered attempt fails, in milliseconds; 10_000 when absent. */
	readonly attemptTimeoutMs?: number;
	/**
	 * How often a failed request is repeated; never when absent. The failed one may have taken effect, so give the
	 * other side a key that is the same each time, such as `call.commandId`.
	 */
	readonly retries?: number;
}

/** Protects this process from a server outside of the fleet that is slow or gone, and that server from this process. */
export interface ResilientCaller {
	/**
	 * Runs `work`, which rejects when the server fails: `fetch` resolves with a status of 503, too. A declared error is
	 * an answer, and is neither repeated nor counted as a failure.
	 *
	 * Rejects with the last error of `work`; `FLOTILLA_DEADLINE_EXCEEDED` when it has not answered in time;
	 * `FLOTILLA_OVERLOADED` or `FLOTILLA_UNAVAILABLE`, without an attempt, when too many are in progress or have failed.
	 *
	 * @param work Gets a signal that aborts after `attemptTimeoutMs`, and when the caller stops waiting.
	 */
	run<T>(work: (signal: AbortSignal) => Promise<T> | T): Promise<T>;
}
