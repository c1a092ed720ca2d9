import { isFlotillaError, type QueryResult } from 'flotilla';
import type { Handle } from './binding.ts';
import { DriverError } from './driver-error.ts';

/**
 * The transaction of a handle, as a library's only connection. A transaction of the library is a savepoint in it, whose
 * rollback undoes every statement since its start. So it reserves the connection, and nothing runs beside it.
 */
export class Connection {
	readonly #t: Handle;
	readonly #onFailure: ((error: DriverError) => void) | undefined;
	#state: 'free' | 'reserved' | 'released' = 'free';
	/** Only a connection of `reserve` has it, until it is called. */
	#onRelease: (() => void) | undefined;

	constructor(t: Handle, onFailure?: (error: DriverError) => void) {
		this.#t = t;
		this.#onFailure = onFailure;
	}

	/** Rejects with a `DriverError`. */
	async query(text: string, values: readonly unknown[]): Promise<QueryResult> {
		this.#checkFree();
		try {
			// The handle checks the values.
			return await this.#t.query(text, values as never);
		} catch (error) {
			if (!isFlotillaError(error)) throw error;
			const failure = new DriverError(error);
			this.#onFailure?.(failure);
			throw failure;
		}
	}

	/** Returns the connection for a transaction of the library. This one rejects all work until that is released. */
	reserve(): Connection {
		this.#checkFree();
		this.#state = 'reserved';
		const inner = new Connection(this.#t, this.#onFailure);
		inner.#onRelease = () => {
			this.#state = 'free';
		};
		return inner;
	}

	/** Ends a reservation. Idempotent. */
	release(): void {
		if (this.#onRelease === undefined) return;
		this.#state = 'released';
		this.#onRelease();
		this.#onRelease = undefined;
	}

	#checkFree(): void {
		if (this.#state === 'free') return;
		throw new TypeError(
			this.#state === 'reserved'
				? 'A client was used while its nested transaction was open. The statement was not sent. Inside the nested transaction use the client that it passes, and await it before the next statement.'
				: 'The client of a nested transaction was used after its end. The statement was not sent. Await all its statements before it returns.',
		);
	}
}
