import { isDeclaredError, type Principal } from 'flotilla';
import type { SqlRow, SqlStatement } from 'flotilla/engine';
import type { Operation } from 'flotilla/internal';
import type { Timeout } from '../kernel/kernel.ts';
import type { BindingSite, CallSite } from './call-site.ts';
import type { SqlShape } from './statements/sql-shape.ts';

/** Whether a transaction is a snapshot, or may write. */
export type TransactionKind = 'read' | 'write';

/** One attempt of a handler, or of a step of a saga. Times are virtual milliseconds. */
export interface HandlerRun {
	/** A `background` run has no caller, and is one of the `SideRuns`. */
	readonly kind: 'query' | 'command' | 'subscriber' | 'step' | 'background';
	/** `orders@1/place`, `mailer on orders@1/placed`, or `orders@1/checkOut in step 'charge'`. */
	readonly name: string;
	/** The operation, or the event of a subscriber. */
	readonly address: string;
	readonly service: string;
	readonly machine: string;
	readonly traceId: string;
	/** Equal for all attempts of one command, one delivery or one step. */
	readonly key: string;
	readonly input: unknown;
	readonly principal: Principal | undefined;
	/** Absent for the call of a client or a schedule, and for a compensation from a journal. */
	readonly cause: Action | undefined;
	readonly startMs: number;
	readonly actions: Action[];
	readonly transactions: RecordedTransaction[];
	/** Present for a query or a command. */
	readonly operation?: Operation;
	/** The function of the app for that operation. Some checks read its text. */
	readonly handler?: unknown;
	/** The function of the app, for a subscriber. */
	readonly subscriber?: unknown;
	/** The call of that operation. Its signal aborts at its deadline. */
	readonly call?: { readonly signal: AbortSignal };
	/** Whether a step of a saga has called that operation, directly or not. */
	readonly isOfStep?: boolean;
	/** Present for the runs of `ProjectionRuns`. */
	readonly projection?: {
		readonly name: string;
		readonly emitter: HandlerRun | undefined;
		/** See `Action.order`. The runs of a batch start at the same time. */
		readonly order: number;
	};
	/** The runs of projections for its events, also those of rebuilds. */
	projected?: HandlerRun[];
	/** The handler of a stream returns at once. This run has its work and its real end: see `SideRuns`. */
	stream?: HandlerRun;
	/** Whether it is an attempt of a saga. */
	readonly isSaga?: boolean;
	/** Whether it has only handed its command over to a saga. */
	isDelegated?: boolean;
	/** Its call of `tx`, until the function begins. The transaction may not be among `transactions` yet. */
	pendingSite?: CallSite | undefined;
	/** The calls of `s.child`. Only stories read them: checks take a child for a separate saga. */
	children?: Action[];
	/** Its calls of `t.cancelJob`, each with the option `jobKey`. They are no actions, because many find no job. */
	cancelledJobs?: Action[];
	/** The random ids of a saga's code outside of its steps. */
	draws?: Draw[];
	/** Its calls of `lock`. They are no actions, because they have no lasting effect. */
	locks?: LockRequest[];
	timers?: LongTimer[];
	/** Absent while it runs, and if its process has died or its saga waits. */
	end?: Ending;
}

export interface LockRequest {
	readonly name: string;
	readonly site: CallSite;
	/** Its grant or its rejection. */
	end?: Ending;
}

/** A `setTimeout` that may well outlive its process. */
export interface LongTimer {
	readonly timeout: Timeout;
	readonly site: CallSite;
}

export interface Draw {
	/** See `drawnTexts`. */
	readonly texts: readonly string[];
	readonly site: CallSite;
}

export type Ending = { readonly atMs: number } & (
	| { readonly result: unknown }
	| { readonly error: unknown }
);

/** Something that a handler does besides SQL. */
export interface Action {
	readonly kind: 'call' | 'emit' | 'enqueue' | 'start saga' | 'step' | 'wait' | 'other' | 'fetch';
	/** An address, or the name of a step, or the method and the URL of a request. */
	readonly target: string;
	readonly input: unknown;
	/** The options of a job or a wait, the milliseconds of a sleep, the name of a signal, or the idempotency key of a request. */
	readonly options?: unknown;
	/** Whether it calls a query. */
	readonly isQuery?: boolean;
	/** Whether it is a step with the option `retry`. */
	readonly hasRetryPolicy?: boolean;
	/** Whether it is a request that an aimed fault has kept from its server. */
	isStopped?: boolean;
	/** Whether it is a request to a server without a double. */
	isGuessed?: boolean;
	/** The data of a signal. */
	readonly data?: unknown;
	readonly run: HandlerRun;
	readonly transaction: RecordedTransaction | undefined;
	readonly site: CallSite;
	readonly atMs: number;
	/** The wall clock of its machine then. */
	readonly wallMs: number;
	/** Grows with each action and statement of a simulation. */
	readonly order: number;
	/** The runs that it has caused. */
	readonly effects: HandlerRun[];
	end?: Ending;
}

/** The `options` of a step that has a compensation. */
export const COMPENSATED = 'with a compensation';

/** The `target` of `s.wait` and `s.waitForAny`. */
export const WAITS = 'waits for';

/** The `target` of a value of a stream. */
export const YIELDS = 'yields';

/** The `target` of `t.signal`. */
export const SIGNALS = 'signals the saga';

/** The `target` of `t.cancelSaga`. */
export const CANCELS = 'cancels the saga';

/** A transaction or a snapshot, with the last run of its function. */
export interface RecordedTransaction {
	readonly service: string;
	/** Its service, or the first of those that share their tables with it. */
	readonly database: string;
	readonly machine: string;
	readonly isSnapshot: boolean;
	/** Where a handler has called `tx` or `read`. */
	readonly site: CallSite | undefined;
	/** Where it has last called `db(t)`. See `watchBindings`. */
	bindingSite?: BindingSite;
	/** All those calls. */
	bindings?: CallSite[];
	/** Absent for a projection, and for the platform's own work. */
	run: HandlerRun | undefined;
	statements: RecordedStatement[];
	/** Those of the run before. */
	before?: readonly RecordedStatement[];
	actions: Action[];
	committedMs?: number | undefined;
}

export interface RecordedStatement {
	/** For checks and stories: see `commonStatement`. */
	readonly statement: SqlStatement;
	/** As the engine got it. */
	readonly original: SqlStatement;
	readonly shape: SqlShape;
	readonly transaction: RecordedTransaction;
	/** In a projection, the part of `transaction` that applies one event. */
	readonly share?: RecordedTransaction | undefined;
	/** Absent for a statement of the platform. */
	readonly site: CallSite | undefined;
	readonly atMs: number;
	/** The wall clock of its machine then. */
	readonly wallMs: number;
	readonly order: number;
	/** See `Kernel.randomNumbers`. */
	readonly randomNumbers: number;
	/** See `Kernel.randomDraws`. */
	readonly randomDraws: number;
	/** When a server ran it; `atMs` is when the handler issued it. Absent for an embedded database. */
	ranMs?: number;
	rows?: readonly SqlRow[];
	/** Absent until it has run. */
	changes?: number;
	error?: unknown;
}

export function isWriteOfApp({ shape }: RecordedStatement): boolean {
	return shape.target !== undefined && !shape.isPlatform;
}

/** The statements of the app that have changed rows in a transaction. None unless it has committed. */
export function writesOf({ committedMs, statements }: RecordedTransaction): RecordedStatement[] {
	if (committedMs === undefined) return [];
	return statements.filter(
		(one) => isWriteOfApp(one) && one.changes !== 0 && one.error === undefined,
	);
}

/** Includes those of the platform, and those of transactions that have not committed. */
export function statementsOf({ transactions }: HandlerRun): readonly RecordedStatement[] {
	return transactions.flatMap(({ statements }) => statements);
}

/** The tables of the app that a transaction names. */
export function tablesIn({ statements }: RecordedTransaction): readonly string[] {
	return [...new Set(statements.flatMap(({ shape }) => (shape.isPlatform ? [] : shape.tables)))];
}

/** The table of a write, with its database: two services may use one name. */
export function tableOf({ transaction, shape }: RecordedStatement): string {
	return `${transaction.database} ${shape.target}`;
}

/** The writes to each table, in the order of their commits. */
export function writesByTable(
	transactions: readonly RecordedTransaction[],
): readonly (readonly RecordedStatement[])[] {
	const committedMs = ({ transaction }: RecordedStatement) => transaction.committedMs as number;
	const writes = transactions
		.flatMap(writesOf)
		.sort((left, right) => committedMs(left) - committedMs(right) || left.order - right.order);
	return [...Map.groupBy(writes, tableOf).values()];
}

/** Whether a transaction has committed rows, events, jobs or signals. */
export function hasEffect(transaction: RecordedTransaction): boolean {
	if (transaction.committedMs === undefined) return false;
	return transaction.actions.length > 0 || writesOf(transaction).length > 0;
}

/** The run itself, and the runs that wait for it, from the inside out. */
export function callersOf(run: HandlerRun): readonly HandlerRun[] {
	const { cause } = run;
	const isAwaited = cause?.kind === 'call' || cause?.kind === 'step';
	return isAwaited ? [run, ...callersOf(cause.run)] : [run];
}

/** The outermost run that waits for this one. */
export function outermostOf(run: HandlerRun): HandlerRun {
	return callersOf(run).at(-1) as HandlerRun;
}

/** The run that has led to another one, through calls, steps, events and jobs. */
export function rootOf(run: HandlerRun): HandlerRun {
	let origin = run;
	while (origin.cause !== undefined) origin = origin.cause.run;
	return origin;
}

/** Whether a run is a compensation, or a command that one has called. That of `compensateWith` has no cause. */
export function isCompensation(run: HandlerRun): boolean {
	return callersOf(run).some(({ kind, name, cause, isOfStep }) =>
		kind === 'step'
			? name.includes(' in the compensation of ')
			: cause === undefined && isOfStep === true,
	);
}

export function errorOf(ending: Ending | undefined): unknown {
	return ending !== undefined && 'error' in ending ? ending.error : undefined;
}

export function hasCommitted({ transactions }: HandlerRun): boolean {
	return transactions.some(({ committedMs }) => committedMs !== undefined);
}

export function hasSucceeded({ end }: HandlerRun): boolean {
	return end !== undefined && 'result' in end;
}

/** Whether a run or a call has ended with a result or a declared error. */
export function hasResponded({ end }: HandlerRun | Action): boolean {
	return end !== undefined && ('result' in end || isDeclaredError(end.error));
}

/** Whether the handler has run again for the same cause. A transaction that runs again takes its actions with it. */
export function isSuperseded(run: HandlerRun): boolean {
	return (run.cause?.effects.findLast(({ key }) => key === run.key) ?? run) !== run;
}

/** Whether a request is not idempotent by its method. @param target That of its action. */
export function mayHaveEffect(target: string): boolean {
	return /^(?:POST|PATCH) /.test(target);
}

/** Whether a request may change something by its method, even if it is safe to repeat. @param target That of its action. */
export function isWritingRequest(target: string): boolean {
	return /^(?:POST|PUT|PATCH|DELETE) /.test(target);
}

/** The response of a `fetch`, once it has one. */
export function responseOf({ end }: Action): Response | undefined {
	return end !== undefined && 'result' in end ? (end.result as Response) : undefined;
}

/** Reads a status so that `GuessedDoubles` does not take it for a read by the app. */
export function statusOf(response: Response): number {
	return Reflect.get(Response.prototype, 'status', response);
}

/** Whether an action is a `fetch` that has failed in a way that a retry may cure. */
export function isFailedRequest(action: Action): boolean {
	if (action.kind !== 'fetch' || action.end === undefined) return false;
	const response = responseOf(action);
	const status = response && statusOf(response);
	return status === undefined || status >= 500 || status === 429;
}

/** Whether an action enqueues a job without a delay. */
export function enqueuesAtOnce({ kind, options }: Action): boolean {
	const { delayMs, at } = (options ?? {}) as { readonly delayMs?: number; readonly at?: Date };
	return kind === 'enqueue' && !delayMs && at === undefined;
}

/** Whether the time of a sleep or a wait has not passed already. */
export function waitsForLater({ options }: Action): boolean {
	const { timeoutMs = Infinity } = (options ?? {}) as { readonly timeoutMs?: number };
	return (typeof options === 'number' ? options : timeoutMs) > 0;
}

/** The `at` of a job, in milliseconds since 1970. */
export function dueMsOf({ kind, options }: Action): number | undefined {
	return kind === 'enqueue'
		? (options as { readonly at?: Date } | undefined)?.at?.getTime()
		: undefined;
}

export function jobKeyOf({ options }: Action): string | undefined {
	return (options as { readonly jobKey?: string } | undefined)?.jobKey;
}
