import type { Recording } from '../recording/recording.ts';
import {
	type HandlerRun,
	isWriteOfApp,
	outermostOf,
	type RecordedStatement,
} from '../recording/records.ts';
import { movementsOf } from './guesses.ts';
import type { Movement } from './movements.ts';

/** The writes and the movements of each trace. */
export class Endings {
	readonly #byTrace: ReadonlyMap<string, readonly HandlerRun[]>;
	/** By `key`. Each retry of a call has its own trace. */
	readonly #attempts: ReadonlyMap<string, readonly HandlerRun[]>;
	readonly #movements = new Map<string, readonly Movement[]>();

	constructor({ runs }: Recording) {
		this.#byTrace = Map.groupBy(runs, ({ traceId }) => traceId);
		this.#attempts = Map.groupBy(runs, ({ key }) => key);
	}

	get traces(): readonly string[] {
		return [...this.#byTrace.keys()];
	}

	tracesOf({ transaction: { run } }: RecordedStatement): readonly string[] {
		const attempts = (run && this.#attempts.get(outermostOf(run).key)) ?? [];
		return [...new Set(attempts.map(({ traceId }) => traceId))];
	}

	inTrace(traceId: string): readonly Movement[] {
		return this.#movements.getOrInsertComputed(traceId, () =>
			this.writesIn(traceId).flatMap(movementsOf),
		);
	}

	/** Includes those that have found no row. */
	writesIn(traceId: string): readonly RecordedStatement[] {
		return (this.#byTrace.get(traceId) ?? [])
			.flatMap(({ transactions }) => transactions)
			.filter(({ committedMs }) => committedMs !== undefined)
			.flatMap(({ statements }) => statements.filter(isWriteOfApp));
	}
}
