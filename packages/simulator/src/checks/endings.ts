import type { Recording } from '../recording/recording.ts';
import {
	type HandlerRun,
	isWriteOfApp,
	outermostOf,
	type RecordedStatement,
	tableOf,
	writesByTable,
} from '../recording/records.ts';
import { historiesOf, type RowHistory, type StateWrite } from '../recording/row-histories.ts';
import { isCalledOff } from '../recording/values.ts';
import { type Movement, movementsOf, reverses } from './movements.ts';

/** The first write that has called a row off, with the things that the row had acquired in other tables of any service. */
export interface Ending {
	readonly row: RowHistory;
	readonly change: StateWrite;
	/** The state before; `undefined` for that of a new row. */
	readonly from: string | undefined;
	readonly acquired: readonly Movement[];
	/** The movements of the ending that reverse those. */
	readonly released: readonly Movement[];
}

/** Relates the states of rows to the movements that the same traces have made. */
export class Endings {
	/** For each table. */
	readonly rows: readonly (readonly RowHistory[])[];
	readonly #byTrace: ReadonlyMap<string, readonly HandlerRun[]>;
	/** By `key`. Each retry of a call has its own trace. */
	readonly #attempts: ReadonlyMap<string, readonly HandlerRun[]>;
	readonly #movements = new Map<string, readonly Movement[]>();

	constructor({ runs, transactions }: Recording) {
		this.rows = writesByTable(transactions).map(historiesOf);
		this.#byTrace = Map.groupBy(runs, ({ traceId }) => traceId);
		this.#attempts = Map.groupBy(runs, ({ key }) => key);
	}

	get traces(): readonly string[] {
		return [...this.#byTrace.keys()];
	}

	/** @param isEnd Whether a state ends a row. */
	of(row: RowHistory, isEnd: (state: string) => boolean = isCalledOff): Ending | undefined {
		const index = row.changes.findIndex(({ state }) => isEnd(state));
		const change = row.changes[index];
		if (change === undefined) return undefined;
		const earlier = row.changes.slice(0, index);
		const isOfEnding = ({ write }: Movement): boolean => followsFrom(write, change.run);
		const acquired = this.beside(writesTo({ ...row, changes: earlier })).filter(
			(one) => one.write.changes !== 0 && !isOfEnding(one),
		);
		const released = this.beside([change.write]).filter(
			(one) =>
				one.write.changes !== 0 && isOfEnding(one) && acquired.some((held) => reverses(one, held)),
		);
		return { row, change, from: earlier.at(-1)?.state, acquired, released };
	}

	/** The movements in other tables that the traces of some writes have made, also in their later jobs. */
	beside(writes: readonly RecordedStatement[]): readonly Movement[] {
		return writes.flatMap((write) =>
			this.tracesOf(write)
				.flatMap((traceId) => this.inTrace(traceId))
				.filter((one) => tableOf(one.write) !== tableOf(write)),
		);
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

export function writesTo({ creation, changes }: RowHistory): readonly RecordedStatement[] {
	return [...(creation === undefined ? [] : [creation]), ...changes.map(({ write }) => write)];
}

/** Whether a write belongs to a run, to the work that it has caused, or to a later step of its saga. */
export function followsFrom({ transaction }: RecordedStatement, origin: HandlerRun): boolean {
	const { key } = outermostOf(origin);
	const isEarlierStep = origin.kind === 'step' && Number(transaction.run?.startMs) < origin.startMs;
	for (let run = transaction.run; run !== undefined; run = run.cause?.run) {
		if (run.key === key) return !isEarlierStep;
	}
	return false;
}
