import { memoized } from '../../kernel/collections.ts';
import type { Recording } from '../../recording/recording.ts';
import {
	CANCELS,
	type HandlerRun,
	hasEffect,
	type RecordedStatement,
	SIGNALS,
	tableOf,
	writesOf,
} from '../../recording/records.ts';
import {
	concernSameRows,
	identifiersOf,
	parametersOf,
} from '../../recording/statements/identifiers.ts';
import { tenantOf } from '../../recording/statements/tenant-tables.ts';
import { identifiersIn } from '../../story/word-lists.ts';
import type { CallLog } from './call-log.ts';
import type { ScriptedCall } from './script.ts';

/** Chooses among the earlier writes to the rows of a statement, oldest first. */
type Choose = (writes: readonly RecordedStatement[]) => readonly RecordedStatement[];

const FEW_WRITES = 3;
/** A set is not worth its attempts unless the next one is this much larger. */
const GROWTH_MIN = 1.3;

/** Dynamic slicing (Korel and Laski, 1988): goes from some handlers to the calls that have written their rows. */
export class Slices {
	readonly #calls: ReadonlyMap<number, ScriptedCall>;
	readonly #callsBehind: (run: HandlerRun) => readonly number[];
	/** By the id of their call. */
	readonly #runs = new Map<number, HandlerRun[]>();
	/** The runs that have signalled or cancelled a saga. They need not write any row. */
	readonly #senders: readonly HandlerRun[];
	/** By `tableOf`. */
	readonly #writes: ReadonlyMap<string, readonly RecordedStatement[]>;

	constructor(calls: readonly ScriptedCall[], log: CallLog, recording: Recording) {
		const byTrace = new Map<string, readonly number[]>();
		this.#calls = new Map(calls.map((call) => [call.id, call]));
		this.#callsBehind = (run) =>
			byTrace.getOrInsertComputed(run.traceId, () => log.callsBehind(run));
		this.#writes = Map.groupBy(recording.transactions.flatMap(writesOf), tableOf);
		this.#senders = recording.runs.filter(({ actions }) =>
			actions.some(({ target }) => target === SIGNALS || target === CANCELS),
		);
		for (const run of recording.runs) {
			for (const id of this.#callsBehind(run))
				this.#runs.getOrInsertComputed(id, () => []).push(run);
		}
	}

	/**
	 * Returns growing sets of calls. They add to the calls of the runs: those that have created their rows, then those with the
	 * first writes of each handler to them, then all their writers, and at last every call that had an effect.
	 */
	of(runs: readonly HandlerRun[], untilMs: number): readonly (readonly number[])[] {
		const effective = [...this.#runs.values()]
			.flat()
			.filter(({ startMs, transactions }) => startMs <= untilMs && transactions.some(hasEffect));
		const slices = [
			this.#closure(runs, untilMs, creating),
			this.#closure(runs, untilMs, firstOfEachHandler),
			this.#closure(runs, untilMs, (writes) => writes),
			this.#closure([...runs, ...effective], untilMs, () => []),
		];
		return slices.filter(
			(slice, index) => slice.length * GROWTH_MIN < (slices[index + 1]?.length ?? Infinity),
		);
	}

	#closure(first: readonly HandlerRun[], untilMs: number, choose: Choose): readonly number[] {
		const runs = new Set(first);
		const ids = new Set<number>();
		const add = (id: number | string): void => {
			if (typeof id === 'string' || ids.has(id)) return;
			ids.add(id);
			for (const run of this.#runs.get(id) ?? []) if (run.startMs <= untilMs) runs.add(run);
			for (const { call } of this.#calls.get(id)?.links ?? []) add(call);
		};
		// The loop also visits the runs that it adds.
		for (const run of runs) {
			for (const id of this.#callsBehind(run)) add(id);
			for (const sender of this.#sendersTo(run)) if (sender.startMs <= untilMs) runs.add(sender);
			const statements = run.transactions.flatMap((one) => one.statements);
			for (const write of statements.flatMap((one) => this.#writesBefore(one).flatMap(choose))) {
				const { run: writer } = write.share ?? write.transaction;
				if (writer !== undefined) runs.add(writer);
			}
		}
		return [...ids];
	}

	#sendersTo({ isSaga, key }: HandlerRun): readonly HandlerRun[] {
		if (!isSaga) return [];
		return this.#senders.filter(({ actions }) =>
			actions.some(({ input }) => identifiersIn(input).some((id) => key.endsWith(`/${id}`))),
		);
	}

	/** For each of its tables: the writes with its keys, and those that name the same rows by other keys. */
	readonly #writesBefore = memoized((statement: RecordedStatement) =>
		statement.shape.tables.flatMap((table) => {
			const earlier = (this.#writes.get(`${statement.transaction.database} ${table}`) ?? []).filter(
				({ order }) => order < statement.order,
			);
			const direct = new Set(earlier.filter((write) => mayDependOn(statement, write)));
			const indirect = earlier.filter(
				(write) =>
					!direct.has(write) &&
					changesConditionOf(statement, write) &&
					this.#insertsOf(write).some((insert) => direct.has(insert)),
			);
			return [[...direct], indirect];
		}),
	);

	/** The inserts of the rows that an update names. */
	readonly #insertsOf = memoized((update: RecordedStatement) =>
		(this.#writes.get(tableOf(update)) ?? []).filter(
			(one) =>
				one.shape.verb === 'insert' && one.order < update.order && concernSameRows(update, one),
		),
	);
}

/** As when one call approves an entry by its id, and another one bills the approved entries of a project. */
function changesConditionOf({ shape }: RecordedStatement, write: RecordedStatement): boolean {
	return write.shape.assigned.some((column) => shape.compared.has(column));
}

/** A join has the parameters of several tables, so any one of them counts. Most rows have the tenant, so it counts only alone. */
function mayDependOn(statement: RecordedStatement, write: RecordedStatement): boolean {
	if (statement.shape.tables.length === 1) return concernSameRows(statement, write);
	const all = parametersOf(statement);
	const keys = all.filter((id) => id !== tenantOf(statement));
	return (keys.length > 0 ? keys : all).some((id) => identifiersOf(write).includes(id));
}

/** A row with few writes goes through states that need each other. One with many is shared, such as a counter. */
function creating(writes: readonly RecordedStatement[]): readonly RecordedStatement[] {
	return writes.length <= FEW_WRITES ? writes : writes.slice(0, 1);
}

function firstOfEachHandler(writes: readonly RecordedStatement[]): readonly RecordedStatement[] {
	const byHandler = Map.groupBy(writes, ({ transaction }) => transaction.run?.name);
	return [...byHandler.values()].flatMap((own) => own.slice(0, FEW_WRITES));
}
