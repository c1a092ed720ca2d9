import type { CallContext } from '../call/call-context.ts';
import type { Seen } from '../context/consistency.ts';
import type { Context } from '../context/context.ts';
import { isDeclaredError } from '../contract/declared-error.ts';

type Handler = (input: never, call: never) => unknown;

/** Records in the session of a call that it has seen the primary of a database. */
export class SessionObserver {
	readonly #record: (seen: Seen) => Promise<void> | void;

	constructor(record: (seen: Seen) => Promise<void> | void) {
		this.#record = record;
	}

	/** Wraps a whole command, because its result may also come from an earlier attempt, a concurrent one, or stored work. */
	command(run: Handler): Handler {
		return (input, call: CallContext) =>
			call.seen === undefined
				? run(input, call as never)
				: this.#observed(
						call.seen,
						async () => run(input, call as never),
						() => !call.operation.idempotent || call.command?.effect !== 'none',
					);
	}

	read<T>({ seen }: Context, work: () => Promise<T>): Promise<T> {
		return seen === undefined ? work() : this.#observed(seen, work);
	}

	/** Advances the session after a result. A declared error is a result too. */
	async #observed<T>(seen: Seen, work: () => Promise<T>, usedDatabase = () => true): Promise<T> {
		let hasSeen = false;
		try {
			const result = await work();
			hasSeen = usedDatabase();
			return result;
		} catch (error) {
			hasSeen = isDeclaredError(error);
			throw error;
		} finally {
			if (hasSeen) await this.#record(seen);
		}
	}
}
