import { isDeepStrictEqual } from 'node:util';
import type { Suspicion } from '../checks/suspicion.ts';
import type { CallSite } from '../recording/call-site.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type HandlerRun,
	outermostOf,
	type RecordedStatement,
	type RecordedTransaction,
	writesOf,
} from '../recording/records.ts';
import { assignedValue } from '../recording/statements/assignments.ts';
import { bindingsOf } from '../recording/statements/bindings.ts';
import {
	concernSameRows,
	identifiersOf,
	namesRows,
	parametersOf,
	readBefore,
} from '../recording/statements/identifiers.ts';
import { shapeOf } from '../recording/statements/sql-shape.ts';
import { isState } from '../recording/values.ts';
import { duplicateOf } from './duplicates.ts';
import type { CheckRead } from './evidence.ts';
import { type Stalled, stalledWork } from './stalled.ts';
import { identifiersIn, isKeyColumn } from './word-lists.ts';

/** A check of the scenario that could not run. The app has no part in its story. */
interface BrokenCheck {
	readonly atMs: number;
	readonly text: string;
	readonly site: CallSite;
}

/** The direct knowledge about a failure, from which its story goes backwards. */
export interface Clues {
	readonly message: string;
	/** The queries of the failed check. */
	readonly reads?: readonly CheckRead[];
	/** The identifiers of the rows that it objects to. */
	readonly blamed?: readonly string[];
	/** The runs that have failed, or whose responses were wrong. */
	readonly runs?: readonly HandlerRun[];
	/** The commit or the transaction at which it was noticed. */
	readonly transactions?: readonly RecordedTransaction[];
	/** Whether it is something that did not happen. */
	readonly isLate?: boolean;
	/** The handlers that are known to have work due: see `Stalled`. Other work may be waiting on purpose. */
	readonly stuck?: ReadonlySet<string>;
	readonly brokenCheck?: BrokenCheck;
}

/** The parts of a recording that explain a failure. */
export interface Causes {
	/** The most important first. A transaction stands for the platform. */
	readonly parts: readonly (HandlerRun | RecordedTransaction)[];
	/** The statements of the platform that belong to the story. */
	readonly platformWrites: ReadonlySet<RecordedStatement>;
	/** The writes to the rows of the failure. They stand for the loops in which they were made. */
	readonly writes?: ReadonlySet<RecordedStatement>;
	readonly stalled: Stalled | undefined;
	/** The rest of their traces has no bearing on it after this time. */
	readonly untilMs?: number;
	readonly brokenCheck?: BrokenCheck;
}

/** The last writers of a row that a story has at most. */
const WRITERS_MAX = 8;
/** If a commit has broken an invariant, the cause is among the very last. */
const WRITERS_AT_COMMIT = 4;
const WRITERS_OF_SUSPICION = 2;
const PLATFORM_WRITES_MAX = 8;
/** A result with more rows does not say which of them matters. */
const ROWS_OF_INTEREST = 4;

/** Goes from the rows that a failure concerns to their last writers. */
export function causesOf(
	clues: Clues,
	recording: Recording,
	suspicions: readonly Suspicion[],
): Causes {
	const { reads = [], runs = [], isLate = false, stuck, brokenCheck } = clues;
	if (brokenCheck) return { parts: [], platformWrites: new Set(), stalled: undefined, brokenCheck };
	const transactions = (clues.transactions ?? []).flatMap(sharesOf);
	const history = new History(recording);
	const named = subjectOf(clues, history);
	const isAbout = ({ traceId }: HandlerRun): boolean =>
		named.ids.length === 0 || history.traceMentions(traceId, named.ids);
	const unfinished = isLate ? stalledWork(recording) : [];
	// A projection never waits on purpose.
	const due = unfinished.filter(
		({ handler, run }) => stuck && (stuck.has(handler) || run.projection),
	);
	const stalled =
		due.find(({ run }) => isAbout(run)) ?? due[0] ?? unfinished.find(({ run }) => isAbout(run));
	// Unless a check has read rows, those of the last attempt are the ones that may block the work.
	const attempt =
		stalled && reads.length + runs.length === 0 ? history.lastRunAfter(stalled.run) : undefined;
	const subject = attempt ? subjectOf({ message: '', runs: [attempt] }, history) : named;
	// A handler that has failed without a statement owes nothing to earlier writes.
	const isAlone =
		(runs.length > 0 || attempt !== undefined) &&
		subject.tables.size === 0 &&
		subject.ids.length === 0;
	const count = transactions.length > 0 ? WRITERS_AT_COMMIT : WRITERS_MAX;
	const writers = isAlone ? [] : history.lastWriters(subject, count, isLate);
	const suspect = suspicions.findLast((one) =>
		one.runs.some((run) => history.concerns(run, subject)),
	);
	const platformWrites = [
		...writers.filter(({ shape }) => shape.isPlatform),
		...(stalled === undefined || stalled.run.projection
			? []
			: history.platformWritesAbout(stalled.run.traceId)),
	];
	// A commit may group the transactions of many rows.
	const related = transactions.filter(({ run }) => !run || history.concerns(run, subject));
	const culprits = related.some(({ run }) => run) ? related : transactions;
	const parts = [
		...runs,
		...culprits.map(partOf),
		...(suspect?.runs ?? []),
		...culprits.flatMap((one) => history.precedentsOf(one, subject)).map(partOf),
		...culprits.flatMap((one) => history.duplicatesOf(one, reads)).map(partOf),
		...culprits.flatMap((one) => history.writersSeenBy(one)).map(partOf),
		...(stalled === undefined ? [] : [stalled.run]),
		...[...platformWrites, ...writers].map(writerOf).map(partOf),
	];
	return {
		parts: [...new Set(parts)],
		platformWrites: new Set(platformWrites),
		writes: new Set(writers),
		stalled,
	};
}

/** Takes the runs of a suspicion, and adds those that have changed what they read while they were in progress. */
export function causesOfSuspicion(
	{ runs, atMs }: Pick<Suspicion, 'runs' | 'atMs'>,
	recording: Recording,
): Causes {
	const history = new History(recording);
	const sinceMs = Math.min(...runs.map((run) => outermostOf(run).startMs));
	const writers = runs
		.flatMap(({ transactions }) => transactions)
		.flatMap((transaction) => history.writersSeenBy(transaction))
		.filter(({ committedMs = 0 }) => committedMs >= sinceMs && committedMs <= atMs);
	const others = [...new Set(writers.map(partOf))].slice(-WRITERS_OF_SUSPICION);
	const parts = [...new Set([...runs, ...others])];
	return { parts, platformWrites: new Set(), stalled: undefined, untilMs: atMs };
}

function partOf(transaction: RecordedTransaction): HandlerRun | RecordedTransaction {
	return transaction.run ?? transaction;
}

function writerOf({ share, transaction }: RecordedStatement): RecordedTransaction {
	return share ?? transaction;
}

/** Splits the batch of a projection by event. */
function sharesOf(transaction: RecordedTransaction): readonly RecordedTransaction[] {
	const shares = new Set(transaction.statements.flatMap(({ share }) => share ?? []));
	return shares.size > 0 ? [...shares] : [transaction];
}

/** A projection may ignore most events about a row. Keeps the first time that each statement has changed nothing. */
function withoutIdleRepetitions(
	writes: readonly RecordedStatement[],
): readonly RecordedStatement[] {
	const idle = writes.filter(({ share, changes }) => share !== undefined && changes === 0);
	const byStatement = Map.groupBy(idle, ({ original }) => original.strings.join());
	const repeated = new Set([...byStatement.values()].flatMap((same) => same.slice(1)));
	return writes.filter((write) => !repeated.has(write));
}

/** The rows that a failure concerns. */
interface Subject {
	/** `SERVICE TABLE`; empty for any. */
	readonly tables: ReadonlySet<string>;
	/** Empty for any. */
	readonly ids: readonly string[];
	/** How many writes have the `id` of the failing row. Its owner must not outweigh it by being written less often. */
	readonly ownCount: number;
}

function subjectOf(clues: Clues, history: History): Subject {
	const { message, reads = [], blamed = [], runs = [], transactions = [] } = clues;
	const own = [...runs.flatMap((run) => run.transactions), ...transactions].flatMap(
		({ statements }) => statements.filter(({ shape }) => !shape.isPlatform),
	);
	const queries = reads.length > 0 ? reads : own.map(asRead);
	const tables = queries.flatMap(({ database, statement }) =>
		shapeOf(statement.strings).tables.map((table) => `${database} ${table}`),
	);
	const few = queries.filter(({ rows }) => rows.length <= ROWS_OF_INTEREST);
	const candidates = [
		...message.split('\n').map((line) => history.identifiersNamedIn(line)),
		blamed,
		[
			...queries.flatMap(({ statement }) =>
				bindingsOf(statement).flatMap(({ value, column }) => identifiersIn(value, column)),
			),
			...few.flatMap(({ rows }) => identifiersIn(rows)),
		],
		own.flatMap(identifiersOf),
	];
	const ownCount = history.countOfOwnIdIn(message);
	const ids = candidates
		.map((some) => history.rarest(some, ownCount))
		.find(({ length }) => length > 0);
	return { tables: new Set(tables), ids: ids ?? [], ownCount };
}

function asRead({ transaction, statement, rows = [] }: RecordedStatement): CheckRead {
	return { database: transaction.database, statement, rows };
}

/** The committed writes of a recording, in the order of their commits. */
class History {
	readonly #recording: Recording;
	readonly #writes: readonly RecordedStatement[];
	/** How many writes of the app have each identifier. */
	readonly #counts = new Map<string, number>();

	constructor(recording: Recording) {
		this.#recording = recording;
		const committed = recording.transactions
			.filter(({ committedMs }) => committedMs !== undefined)
			.sort((left, right) => (left.committedMs as number) - (right.committedMs as number));
		this.#writes = committed.flatMap(({ statements }) =>
			statements.filter(({ shape }) => shape.target !== undefined),
		);
		for (const write of committed.flatMap(writesOf)) {
			for (const id of new Set(identifiersOf(write))) this.#counts.set(id, this.#countOf(id) + 1);
		}
	}

	identifiersNamedIn(message: string): readonly string[] {
		const words = new Set(message.split(/[^\w@.-]+/).map((word) => word.replace(/\.$/, '')));
		const isQuoted = (id: string): boolean =>
			message.includes(`'${id}'`) || message.includes(`"${id}"`);
		const keys = [...message.matchAll(/\b(\w+)"?: ?['"]?(\d+)\b/g)].flatMap(
			([, name = '', digits]) => (isKeyColumn(name) ? [digits] : []),
		);
		// Plain words and numbers of a sentence may be values by chance.
		const named = [...this.#counts.keys()].filter((id) =>
			/^\d{1,4}$/.test(id)
				? keys.includes(id)
				: isQuoted(id) || (words.has(id) && /[\d-]/.test(id)),
		);
		// Other rows may have the same email address or title.
		const ids = [...message.matchAll(/(?:\bid|_id|Id)"?: ?['"]?([^'",\s}]+)/g)].map(([, id]) => id);
		return named.some((id) => ids.includes(id)) ? named.filter((id) => ids.includes(id)) : named;
	}

	countOfOwnIdIn(message: string): number {
		const [, id = ''] = /\bid"?: ?['"]?([^'",\s}]+)/.exec(message) ?? [];
		return this.#countOf(id);
	}

	/** Leaves out identifiers that nothing has written, and those that many rows share, such as a status or a tenant. */
	rarest(ids: readonly string[], ownCount: number): readonly string[] {
		const written = [...new Set(ids)].filter((id) => this.#countOf(id) > 0);
		const least = Math.min(...written.map((id) => this.#countOf(id)));
		const most = Math.max(ownCount, 4 * least + WRITERS_MAX);
		return written.filter((id) => this.#countOf(id) <= most).slice(0, 4);
	}

	/**
	 * The last first. Writes that have changed nothing count too: they may have come too early.
	 *
	 * @param isOld Whether the damage may be old. Each handler then appears once, and with its last write that changed nothing, before any appears again.
	 */
	lastWriters(subject: Subject, count: number, isOld: boolean): readonly RecordedStatement[] {
		const scored = withoutIdleRepetitions(
			this.#writes.filter((write) => this.#isAbout(write, subject)),
		)
			.map((write, index) => ({ write, index, score: this.#scoreOf(write, subject) }))
			.sort((left, right) => right.score - left.score || right.index - left.index);
		const writes = Map.groupBy(
			scored.map(({ write }) => write),
			writerOf,
		);
		const transactions = [...writes.keys()];
		const idle = transactions.filter((one) =>
			writes.get(one)?.every(({ changes }) => changes === 0),
		);
		const ofEach = [transactions, idle].flatMap((some) =>
			[...Map.groupBy(some, ({ run }) => run?.name).values()].flatMap((same) => same.slice(0, 1)),
		);
		const isBusy = isOld && transactions.length > count;
		// Idle ones must not crowd out those that have made the row what it is.
		const surplus = idle.slice(count / 2);
		const ranked = [...transactions.filter((one) => !surplus.includes(one)), ...surplus];
		const last = [...new Set([...(isBusy ? ofEach : []), ...ranked])].slice(0, count);
		return last.flatMap((transaction) => writes.get(transaction) ?? []);
	}

	/** The transactions that have last written each column of the single rows that a transaction has read. */
	writersSeenBy({ database, statements }: RecordedTransaction): readonly RecordedTransaction[] {
		const reads = statements.filter(
			(one) => one.shape.verb === 'select' && one.rows?.length === 1 && namesRows(one),
		);
		return reads.flatMap((read) => {
			const earlier = this.#writes.filter(
				(write) =>
					write.transaction.database === database &&
					write.order < read.order &&
					write.changes !== 0 &&
					concernSameRows(read, write),
			);
			const byColumn = new Map(
				earlier.flatMap((write) =>
					write.shape.assigned.map((column) => [column, writerOf(write)] as const),
				),
			);
			return [...byColumn.values()];
		});
	}

	/**
	 * For each update of a transaction, the last one that has done the same to another row of the subject. A check of a
	 * group needs both, and they name their rows by keys that it does not return.
	 */
	precedentsOf(transaction: RecordedTransaction, subject: Subject): readonly RecordedTransaction[] {
		if (subject.ids.length === 0) return [];
		const inserts = this.#writes.filter(
			(write) => write.shape.verb === 'insert' && this.#isAbout(write, subject),
		);
		const isOfGroup = (write: RecordedStatement): boolean =>
			write.shape.verb === 'update' &&
			write.changes !== 0 &&
			!this.#isAbout(write, subject) &&
			inserts.some((insert) => concernSameRows(write, insert));
		return writesOf(transaction)
			.filter(isOfGroup)
			.flatMap((write) => {
				const isAlike = (other: RecordedStatement): boolean =>
					other.shape.text === write.shape.text &&
					isDeepStrictEqual(statesSetBy(other), statesSetBy(write)) &&
					other.transaction !== transaction &&
					!concernSameRows(write, other);
				return this.#writes.findLast((other) => isAlike(other) && isOfGroup(other)) ?? [];
			})
			.map(writerOf);
	}

	/** See `duplicateOf`. Only the last such write of a transaction counts, because it may replace the earlier ones. */
	duplicatesOf(
		transaction: RecordedTransaction,
		reads: readonly CheckRead[],
	): readonly RecordedTransaction[] {
		return writesOf(transaction)
			.flatMap((write) => reads.flatMap((read) => duplicateOf(write, read, this.#writes) ?? []))
			.slice(-1)
			.map(writerOf);
	}

	concerns(run: HandlerRun, subject: Subject): boolean {
		return this.#writes.some(
			(write) =>
				(run.projection
					? write.share?.run === run
					: write.transaction.run?.traceId === run.traceId) && this.#isAbout(write, subject),
		);
	}

	lastRunAfter(run: HandlerRun): HandlerRun | undefined {
		if (run.projection) return run;
		return this.#recording.runs.findLast(({ traceId }) => traceId === run.traceId);
	}

	traceMentions(traceId: string, ids: readonly string[]): boolean {
		return this.#recording.runs.some(
			({ traceId: own, input, transactions }) =>
				own === traceId &&
				[
					...identifiersIn(input),
					...transactions.flatMap((one) => one.statements.flatMap(identifiersOf)),
				].some((id) => ids.includes(id)),
		);
	}

	/** The last writes of the platform to the events, jobs and sagas of a trace. */
	platformWritesAbout(traceId: string): readonly RecordedStatement[] {
		const writes = this.#writes.filter(
			({ shape }) => shape.isPlatform && shape.target !== 'flotilla_once',
		);
		const isOfTrace = ({ statement }: RecordedStatement): boolean =>
			statement.values.some((value) => typeof value === 'string' && value.includes(traceId));
		// Other work shares the ids in an input, which is JSON.
		const ids = new Set(
			writes
				.filter(isOfTrace)
				.flatMap(({ statement }) => statement.values)
				.flatMap(ownIdsIn),
		);
		const about = writes.filter((write) => parametersOf(write).some((id) => ids.has(id)));
		// A loop of retries says nothing new.
		const different = new Map(about.map((write) => [write.shape.text, write]));
		return [...different.values()].slice(-PLATFORM_WRITES_MAX);
	}

	#isAbout(write: RecordedStatement, subject: Subject): boolean {
		return (
			this.#isInTables(write, subject) &&
			(subject.ids.length === 0 || this.#scoreOf(write, subject) > 0)
		);
	}

	#isInTables({ transaction, shape }: RecordedStatement, { tables }: Subject): boolean {
		return tables.size === 0
			? !shape.isPlatform
			: tables.has(`${transaction.database} ${shape.target}`);
	}

	/** Rare identifiers weigh more. A write may name its row by another key, so those that it has read there count half. */
	#scoreOf(write: RecordedStatement, { ids, ownCount }: Subject): number {
		const own = identifiersOf(write);
		const rows = write.shape.isPlatform ? [] : readBefore(write)?.rows;
		const ofRow = rows?.length === 1 ? identifiersIn(rows) : [];
		const shareOf = (id: string): number => (own.includes(id) ? 1 : Number(ofRow.includes(id)) / 2);
		return Math.max(0, ...ids.map((id) => shareOf(id) / Math.max(ownCount, this.#countOf(id))));
	}

	#countOf(id: string): number {
		return this.#counts.get(id) ?? 0;
	}
}

/** Other values, such as times and amounts, differ between updates that do the same. */
function statesSetBy(write: RecordedStatement): readonly unknown[] {
	return write.shape.assigned
		.map((column) => assignedValue(write, column))
		.filter((value) => isState(value) || typeof value === 'boolean');
}

function ownIdsIn(value: unknown): readonly string[] {
	const isInput = typeof value === 'string' && !isUuid(value);
	return isInput ? [] : identifiersIn(value).filter(isUuid);
}

function isUuid(text: string): boolean {
	return /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(text);
}
