import type { Extension } from '@electric-sql/pglite';
import { type Exports, extensionWith, type Runtime, viewOf } from './emscripten.ts';

/** The setting `deadlock_timeout`. The server starts that timer when it begins to wait for a lock. */
const LOCK_TIMER_MS = 1;
const REAL_TIMER = 0;

/** The parameters that let a server prepare transactions, and `LockWaits` notice who waits for them. */
export const PREPARING_PARAMETERS: readonly string[] = [
	['-c', 'max_prepared_transactions=100'],
	['-c', `deadlock_timeout=${LOCK_TIMER_MS}`],
].flat();

/**
 * Cancels a statement that waits for a lock. Only a prepared transaction can hold it, and its decision needs the
 * only session, so the statement would wait forever. A request may hold one such statement.
 */
export class LockWaits {
	/** How many statements were cancelled. */
	cancelled = 0;
	#hasTimer = false;
	#runtime!: Runtime;
	#exports!: Exports;

	readonly extension: Extension = extensionWith('lockWaits', {
		attach: (runtime, exports) => {
			this.#runtime = runtime;
			this.#exports = exports;
		},
		replace: () => ({
			_setitimer_js: (_timer: number, timeoutMs: number) => {
				this.#hasTimer = timeoutMs > 0;
				if (this.#hasTimer && timeoutMs <= LOCK_TIMER_MS) this.#cancel();
				return 0;
			},
		}),
	});

	/** Call it before each request, with the server's monotonic time. */
	beginRequest(nowMs: number): void {
		if (!this.#hasTimer) return;
		// The server may not start another timer while it expects a signal. It tolerates one that comes early.
		this.#hasTimer = false;
		this.#exports._emscripten_timeout(REAL_TIMER, nowMs);
	}

	/** Returns a function to call after the server's memory has returned to its current state. */
	save(): () => void {
		const hasTimer = this.#hasTimer;
		return () => {
			this.#hasTimer = hasTimer;
		};
	}

	/** Does what the server's handler of SIGINT does. */
	#cancel(): void {
		const runtime = this.#runtime;
		const memory = viewOf(runtime);
		memory.setInt32(runtime._QueryCancelPending, 1, true);
		memory.setInt32(runtime._InterruptPending, 1, true);
		// The first member of a latch says whether it is set.
		memory.setInt32(memory.getUint32(runtime._MyLatch, true), 1, true);
		this.cancelled++;
	}
}
