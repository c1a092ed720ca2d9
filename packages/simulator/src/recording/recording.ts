import { AsyncLocalStorage } from 'node:async_hooks';
import type { SqlResult, SqlStatement } from 'flotilla/engine';
import { Latest } from '../kernel/collections.ts';
import type { Kernel, Timeout } from '../kernel/kernel.ts';
import { limits } from '../limits.ts';
import type { SimulatedLogRecord } from '../machine/logs.ts';
import { type CallSite, captureCallSite } from './call-site.ts';
import { drawnTexts } from './drawn-texts.ts';
import { type ProjectedEvent, ProjectionRuns } from './projection-runs.ts';
import {
	type Action,
	COMPENSATED,
	type Ending,
	type HandlerRun,
	type RecordedStatement,
	type RecordedTransaction,
	type TransactionKind,
} from './records.ts';
import { addAction, addTransaction, SideRuns } from './side-runs.ts';
import type { Sources } from './sources.ts';
import { commonRows, commonStatement } from './statements/common-form.ts';
import { TableTraits } from './statements/table-traits.ts';

/** The place of the running code. */
export interface Scope {
	readonly run?: HandlerRun | undefined;
	/** See `SideRuns`. */
	readonly sideRun?: HandlerRun | undefined;
	/** The call of `tx` or `read`. */
	readonly site?: CallSite | undefined;
	readonly transaction?: RecordedTransaction | undefined;
	/** See `RecordedStatement.share`. */
	readonly share?: RecordedTransaction | undefined;
}

type GivenRun = Omit<HandlerRun, 'startMs' | 'actions' | 'transactions'>;
type GivenAction = Pick<
	Action,
	'kind' | 'target' | 'input' | 'options' | 'data' | 'isQuery' | 'hasRetryPolicy'
> & { readonly site?: CallSite };

/** The platform renews these rows all the time, whatever the app does. */
const UPKEEP = /^flotilla_(?:leases|readers|shares|views|registry|instances)/;

const DRAWS_MAX = 8;
const TIMERS_MAX = 8;
const LONG_TIMER_MS = 60_000;

const scopes = new AsyncLocalStorage<Scope>();

/**
 * The handlers, transactions and statements of a run, with their causes and their lines in the app. It only observes:
 * it schedules nothing and delays no promise, so a run has the same trace with and without it.
 */
export class Recording {
	/** The number of handlers and commits so far. */
	activity = 0;
	/** For a workload, whose runs are always recorded. It may take part in the run. */
	onCommit: ((transaction: RecordedTransaction) => void) | undefined;
	/** Takes the finished `read` of a command, and returns a delay for its result in milliseconds. */
	onRead: ((run: HandlerRun, snapshot: RecordedTransaction) => number) | undefined;
	/** Takes a handler that is about to begin a transaction or a snapshot, in its process. That waits for the result, if there is one. */
	onBegin: ((run: HandlerRun, kind: TransactionKind) => Promise<void> | undefined) | undefined;
	/** For a workload. Takes each run of a handler before it begins. */
	onRun: ((run: HandlerRun) => void) | undefined;
	/** Takes it again when it has ended. */
	onRunEnd: ((run: HandlerRun) => void) | undefined;
	/** Also for a workload. Takes each statement of the app that has returned. */
	onResult: ((statement: RecordedStatement) => void) | undefined;
	/** The traces that have begun before the run, as in a snapshot. The cause of one of their runs may be unknown. */
	earlierTraces: ReadonlySet<string> = new Set();
	/** The subscribing services, by the address of the event. */
	readonly subscribers: Map<string, Set<string>> = new Map();
	/** The transactions of `atomic`, by database and id. */
	readonly prepared: Map<string, RecordedTransaction> = new Map();
	readonly sources: Sources;
	readonly traits: TableTraits = new TableTraits();
	/** See `RecordedTransaction.database`. The hardware of the run replaces it. */
	databaseOf: (service: string) => string = (service) => service;
	readonly projections: ProjectionRuns = new ProjectionRuns();
	readonly sideRuns: SideRuns = new SideRuns();
	/** The calls of `world.skipTime`. */
	readonly skips: Latest<{ readonly atMs: number; readonly ms: number }> = new Latest(
		limits.recordedRuns,
	);
	/** The platform reports some mistakes of an app only in its log. */
	readonly logs: Latest<SimulatedLogRecord> = new Latest(limits.recordedRuns);
	readonly #kernel: Kernel;
	readonly #runs = new Latest<HandlerRun>(limits.recordedRuns);
	readonly #transactions = new Latest<RecordedTransaction>(limits.recordedRuns);
	/** The actions that may cause runs, by trace and target. */
	readonly #causes = new Map<string, Action[]>();
	readonly #statements = new WeakMap<SqlStatement, RecordedStatement>();
	readonly #listed = new WeakSet<RecordedTransaction>();
	#isOn = false;
	#order = 0;

	constructor(kernel: Kernel, sources: Sources) {
		this.sources = sources;
		this.#kernel = kernel;
	}

	get isOn(): boolean {
		return this.#isOn;
	}

	get runs(): readonly HandlerRun[] {
		return this.#runs.items;
	}

	/** Those with a statement of the app or a write of the platform, in the order of their first one. */
	get transactions(): readonly RecordedTransaction[] {
		return this.#transactions.items;
	}

	get scope(): Scope {
		return scopes.getStore() ?? {};
	}

	start(): void {
		this.#isOn = true;
		this.#kernel.onDraw = (value) => this.#drawn(value);
		this.#kernel.onTimeout = (timeout) => this.#timeoutSet(timeout);
	}

	/** Drops the handlers and transactions so far, when the databases go back to an earlier state. */
	forget(): void {
		for (const kept of [this.#runs, this.#transactions, this.skips, this.logs]) kept.clear();
		this.#causes.clear();
	}

	within<T>(scope: Scope, work: () => T): T {
		return scopes.run(scope, work);
	}

	logged(record: SimulatedLogRecord): void {
		if (this.isOn) this.logs.add(record);
	}

	/** Runs a handler. */
	run<T>(given: GivenRun, handler: () => T): T {
		const run = this.runOf(given);
		this.activity++;
		this.#runs.add(run);
		run.cause?.effects.push(run);
		this.onRun?.(run);
		// The platform opens the transaction of a subscriber or a step, and calls the handler in it.
		const transaction =
			run.kind === 'query' || run.kind === 'command' ? undefined : this.scope.transaction;
		if (transaction !== undefined) {
			const earlier = transaction.run?.transactions ?? [];
			if (earlier.includes(transaction)) earlier.splice(earlier.indexOf(transaction), 1);
			transaction.run = run;
			run.transactions.push(transaction);
		}
		return this.observe(
			() => scopes.run({ run, transaction }, handler),
			(end) => {
				run.end = end;
				this.onRunEnd?.(run);
			},
		);
	}

	/** Describes a run that begins at this moment, without noting it. */
	runOf(given: GivenRun): HandlerRun {
		return { ...given, startMs: this.#kernel.nowMs, actions: [], transactions: [] };
	}

	/** Runs a part of a side run. An error ends that run. */
	withinSideRun<T>(sideRun: HandlerRun, work: () => T): T {
		this.sideRuns.began(sideRun);
		return this.observe(
			() => scopes.run({ ...this.scope, sideRun }, work),
			(end) => {
				if ('error' in end) sideRun.end ??= end;
				this.sideRuns.noteOutcome(sideRun);
			},
		);
	}

	/** Runs the handler of a projection. */
	project<T>(event: ProjectedEvent, handler: () => T): T {
		const { scope } = this;
		if (scope.transaction === undefined) return handler();
		const moment = { startMs: this.#kernel.nowMs, order: this.#order++ };
		const run = this.projections.begin(event, scope.transaction, moment);
		return this.ending(run, () =>
			scopes.run({ ...scope, sideRun: undefined, share: run.transactions[0] }, handler),
		);
	}

	/** Notes an action of the running handler; `undefined` outside of one. */
	act(given: GivenAction): Action | undefined {
		const { run, sideRun, transaction } = this.scope;
		if (this.isOn && sideRun && !transaction) addAction(sideRun, this.actionOf(sideRun, given));
		if (run === undefined) return undefined;
		const action = this.actionOf(run, given);
		run.actions.push(action);
		transaction?.actions.push(action);
		this.#causes.getOrInsertComputed(`${run.traceId} ${action.target}`, () => []).push(action);
		return action;
	}

	/** Describes an action at this moment, without noting it. */
	actionOf(run: HandlerRun, given: GivenAction): Action {
		const { transaction } = this.scope;
		const [site, atMs, order] = [
			given.site ?? captureCallSite(),
			this.#kernel.nowMs,
			this.#order++,
		];
		const wallMs = Date.now();
		return { ...given, run, transaction, site, atMs, wallMs, order, effects: [] };
	}

	/** Finds the action that has caused a run: the last one of its trace with that target, and if possible that input. */
	causeOf(traceId: string, address: string, input: unknown): Action | undefined {
		const actions = this.#causes.get(`${traceId} ${address}`) ?? [];
		if (actions.length === 0) return undefined;
		const text = textOf(input);
		const exact = actions.findLast((action) => textOf(action.input) === text);
		if (exact !== undefined || this.earlierTraces.has(traceId)) return exact;
		return actions.findLast((action) => !mayBeCompensatedBy(action, input));
	}

	/** Notes how `work` ends. */
	ending<T>(record: { end?: Ending }, work: () => T): T {
		return this.observe(work, (end) => {
			record.end = end;
		});
	}

	/** Reports how `work` ends. Leaves thenables other than promises alone, because `then` may run their query again. */
	observe<T>(work: () => T, onEnd: (end: Ending) => void): T {
		const end = (outcome: { result: unknown } | { error: unknown }): void => {
			onEnd({ ...outcome, atMs: this.#kernel.nowMs });
		};
		try {
			const value = work();
			if (value instanceof Promise) {
				value.then(
					(result) => end({ result }),
					(error) => end({ error }),
				);
			} else end({ result: value });
			return value;
		} catch (error) {
			end({ error });
			throw error;
		}
	}

	/** Notes a statement, and later its result. */
	statement(
		transaction: RecordedTransaction,
		statement: SqlStatement,
		issue: () => Promise<SqlResult>,
	): Promise<SqlResult> {
		const shape = this.traits.shapeOf(transaction, statement);
		const hasTablesOfApp = !shape.isPlatform && shape.tables.length > 0;
		const sideRun = hasTablesOfApp ? this.scope.sideRun : undefined;
		const isForChecks =
			(hasTablesOfApp && this.#isInApp(transaction)) ||
			(shape.target !== undefined && !UPKEEP.test(shape.target));
		if (!isForChecks && sideRun === undefined) return issue();
		const isOfPlatform = shape.isPlatform && this.scope.run === undefined;
		const site = isOfPlatform ? undefined : captureStatementSite(transaction);
		const [atMs, order] = [this.#kernel.nowMs, this.#order++];
		const { randomNumbers, randomDraws } = this.#kernel;
		const recorded: RecordedStatement = {
			statement: shape.isPlatform ? statement : commonStatement(statement),
			original: statement,
			shape,
			transaction,
			share: shape.isPlatform ? undefined : this.scope.share,
			site,
			atMs,
			wallMs: Date.now(),
			order,
			randomNumbers,
			randomDraws,
		};
		if (isForChecks) this.#list(transaction);
		if (sideRun !== undefined) addTransaction(sideRun, transaction);
		transaction.statements.push(recorded);
		recorded.share?.statements.push(recorded);
		this.projections.noteEvents(recorded);
		if (!shape.isPlatform) this.#statements.set(statement, recorded);
		const issued = issue();
		issued.then(
			(result) => {
				recorded.rows = commonRows(result);
				if (isForChecks) this.#returned(recorded, result);
			},
			(error) => {
				recorded.error = error;
			},
		);
		return issued;
	}

	/** Notes when a database server runs a statement, which may be long after it was sent. */
	serverRan(statement: SqlStatement, changes: number | undefined): void {
		const recorded = this.isOn ? this.#statements.get(statement) : undefined;
		if (recorded === undefined) return;
		recorded.ranMs = this.#kernel.nowMs;
		if (changes !== undefined) recorded.changes = changes;
	}

	/** Takes a commit of a database server, which knows it better than its clients: their connections may break. */
	serverCommitted(statements: readonly SqlStatement[]): void {
		if (!this.isOn) return;
		const transactions = new Set<RecordedTransaction>();
		for (const statement of statements) {
			const recorded = this.#statements.get(statement);
			if (recorded === undefined || !recorded.transaction.statements.includes(recorded)) continue;
			transactions.add(recorded.transaction);
		}
		this.committed([...transactions]);
	}

	committed(given: readonly RecordedTransaction[]): void {
		const transactions = given.filter(({ committedMs }) => committedMs === undefined);
		if (transactions.length === 0) return;
		for (const transaction of transactions) transaction.committedMs = this.#kernel.nowMs;
		if (transactions.some(({ run }) => run !== undefined)) this.activity++;
		for (const transaction of transactions) this.onCommit?.(transaction);
	}

	#drawn(value: unknown): void {
		const { run, transaction } = this.scope;
		if (!run?.isSaga || transaction !== undefined) return;
		run.draws ??= [];
		if (run.draws.length < DRAWS_MAX)
			run.draws.push({ texts: drawnTexts(value), site: captureCallSite() });
	}

	#timeoutSet(timeout: Timeout): void {
		const { run } = this.scope;
		if (run === undefined || timeout.delayMs < LONG_TIMER_MS) return;
		run.timers ??= [];
		if (run.timers.length < TIMERS_MAX) run.timers.push({ timeout, site: captureCallSite() });
	}

	#list(transaction: RecordedTransaction): void {
		if (this.#listed.has(transaction)) return;
		this.#listed.add(transaction);
		this.#transactions.add(transaction);
	}

	/** The platform also reads the catalogue. Projections have no run, but only write. */
	#isInApp({ run, isSnapshot }: RecordedTransaction): boolean {
		return run !== undefined || !isSnapshot;
	}

	#returned(recorded: RecordedStatement, result: SqlResult): void {
		// Reading a lazy result would make its function run again.
		if (result.isLazy !== true) recorded.changes ??= result.changes;
		if (!recorded.shape.isPlatform) this.onResult?.(recorded);
	}
}

/** A compensation from the journal has no action, and may call the command of its step, as with a negative amount. */
function mayBeCompensatedBy({ run, input: sent }: Action, input: unknown): boolean {
	if (run.cause?.options !== COMPENSATED) return false;
	const fields = new Map(Object.entries(sent ?? {}));
	return Object.entries(input ?? {}).some(
		([name, value]) => textOf(fields.get(name)) !== textOf(value),
	);
}

/** JSON for any value. */
export function textOf(value: unknown): string {
	try {
		return JSON.stringify(value, (_, one) => (typeof one === 'bigint' ? String(one) : one)) ?? '';
	} catch {
		return '…';
	}
}

function captureStatementSite(transaction: RecordedTransaction): CallSite {
	const { bindingSite } = transaction;
	if (bindingSite !== undefined) transaction.bindingSite = { ...bindingSite, isUsed: true };
	return captureCallSite(bindingSite);
}
