import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import type { Clock } from '../../../host/clock.ts';
import type {
	Dialect,
	SavepointOperation,
	SqlResult,
	SqlSession,
	SqlStatement,
} from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import { databaseLimits } from '../../limits.ts';
import type { ExternalAwaitDetector } from '../../session/external-await.ts';
import { isConflict } from '../../session/retry-on-conflict.ts';
import { isRejection, type RunOutcome } from '../../session/session-run.ts';
import { rejectUnportableValues } from '../../statements/portable-statement.ts';
import { type BatchWrite, DeferredRows } from '../deferred-rows.ts';
import { LazyResult } from '../lazy-result.ts';
import type { Proof, Sharing } from '../sharing/sharing.ts';
import type { GroupConnection, Origin } from './group-connection.ts';
import { type GroupPolicy, type GroupProgress, groupLimits } from './group-policy.ts';
import {
	type FailedGroup,
	type Failure,
	mayComeFromSharing,
	type Rerun,
	unusable,
	type Verdict,
	verdictAfterFailure,
	verdictAfterOwnFailure,
} from './group-verdicts.ts';
import type { Detour, WriteHistory } from './write-history.ts';

const oneChange: SqlResult = { rows: [], changes: 1 };
const ofBatch: Origin = { member: undefined, wasAssumed: true };
const ofGroup: Origin = { member: undefined, wasAssumed: false };

/** A transaction that runs in a group. */
export interface Member {
	readonly work: (session: SqlSession) => Promise<unknown>;
	/** Whether it waits for each of its statements. */
	readonly isCautious: boolean;
	/** Whether this run is rolled back on purpose, to find side effects. */
	readonly isTrial: boolean;
}

export interface GroupMode {
	/** Whether its statements have the short timeout, because others wait for them. */
	readonly isShared: boolean;
	/** Whether it may have several members, shares its connection, or waits for its turn. An obstacle then interrupts a member. */
	readonly needsProofs: boolean;
	/** Whether its transaction has begun before its first member, to wait for its turn. */
	readonly hasWaited?: boolean;
	/** Whether it was sent behind another group. */
	readonly follows?: boolean;
	/** Whether every member needs its own commit. */
	readonly isSingle?: boolean;
	/** Called when its first member turns out to be the only one, with the time that such a transaction takes. */
	readonly onSealed?: (durationMs: number) => void;
}

export interface EndOptions {
	readonly preparedAs?: string | undefined;
	/** Called directly after COMMIT was sent, if it is. The group sends nothing more, so another may use its connection. */
	readonly onSent?: () => void;
}

export interface TransactionGroupParts {
	readonly dialect: Dialect;
	readonly detector: ExternalAwaitDetector;
	readonly history: WriteHistory;
	readonly sharing: Sharing;
	readonly policy: GroupPolicy;
	readonly clock: Pick<Clock, 'monotonicMs'>;
	readonly onState?: Host['onState'];
}

/** One run of a member's function. */
interface MemberRun {
	readonly index: number;
	readonly member: Member;
	readonly startMs: number;
	/** The writes that it has waited for. */
	readonly awaited: SqlStatement['strings'][];
	/** The rollback that undoes its statements: to its savepoint, or of the transaction that it has begun. `undefined` before the first. */
	undo: 'savepoint' | 'transaction' | undefined;
	/** Its first statement on tables of the service. */
	first: SqlStatement['strings'] | undefined;
	hasReturned: boolean;
	isUndone: boolean;
	/** Replaces the outcome of its function. */
	verdict: Verdict | undefined;
}

/**
 * Runs transactions one after another in one transaction of the server, and commits them together. It assumes that what has
 * succeeded lately will succeed again: a function does not wait for such a write.
 * The rows of the platform are written once for all. If an assumption turns out wrong, functions run again.
 *
 * Invariants:
 * - No member has a verdict before the COMMIT has returned, not even one that threw: it may have read a neighbor's changes.
 * - A function starts only after the one before has issued its last statement, so their order is a serial order.
 * - A group with several members runs only statements that are proved not to depend on the transaction, and commits only if
 *   the schema behind those proofs is unchanged. Any other statement of the first member seals the group, so no further one joins.
 * - A member gets only errors that it would have got alone, except when the outcome of the COMMIT is unknown.
 */
export class TransactionGroup {
	readonly #parts: TransactionGroupParts;
	readonly #connection: GroupConnection;
	readonly #mode: GroupMode;
	readonly #isShared: boolean;
	readonly #rows: DeferredRows;
	readonly #startMs: number;
	readonly #runs: MemberRun[] = [];
	readonly #outcomes: Promise<RunOutcome<unknown>>[] = [];
	readonly #assumed = new Set<SqlStatement['strings']>();
	readonly #proofs = new Set<Proof>();
	#roundTrips = 0;
	#hasPredicted = false;
	/** The first statement of its only member, once it is sealed. */
	#sealedBy: SqlStatement['strings'] | undefined;

	constructor(connection: GroupConnection, mode: GroupMode, parts: TransactionGroupParts) {
		this.#parts = parts;
		this.#connection = connection;
		this.#mode = mode;
		this.#isShared = mode.isShared;
		this.#rows = new DeferredRows(parts.dialect);
		this.#startMs = parts.clock.monotonicMs();
	}

	get hasFailed(): boolean {
		return this.#connection.failure !== undefined;
	}

	get isSealed(): boolean {
		return this.#sealedBy !== undefined;
	}

	get progress(): GroupProgress {
		const ageMs = this.#parts.clock.monotonicMs() - this.#startMs;
		return { members: this.#runs.length, roundTrips: this.#roundTrips, ageMs };
	}

	/** Runs a function, and resolves when the next one may start. */
	async add(member: Member): Promise<void> {
		const { detector, history, clock } = this.#parts;
		const run: MemberRun = {
			index: this.#runs.length,
			member,
			startMs: clock.monotonicMs(),
			awaited: [],
			undo: undefined,
			first: undefined,
			hasReturned: false,
			isUndone: false,
			verdict: undefined,
		};
		this.#runs.push(run);
		this.#rows.savepoint();
		const returned = Promise.withResolvers<RunOutcome<unknown> | undefined>();
		const execute = (statement: SqlStatement) => this.#execute(run, statement);
		const outcome = detector.run(
			execute,
			member.work,
			member.isCautious ? undefined : () => returned.resolve(undefined),
		);
		this.#outcomes.push(outcome);
		void outcome.then(returned.resolve);
		const early = await returned.promise;
		const type = early?.type ?? 'returned';
		run.hasReturned = true;
		if (member.isTrial && type !== 'awaited-outside') run.verdict ??= 'again';
		if (type !== 'returned' || run.verdict !== undefined) return this.#undo(run, early);
		if (run.undo === 'savepoint') this.#connection.releaseSavepoint();
		if (run.first !== undefined && !this.isSealed) history.metNoObstacle(run.first);
		for (const template of run.awaited) history.succeeded(template);
	}

	/** Commits the group, or prepares it under an id. Returns a verdict for each member, in order. */
	async end(options: EndOptions): Promise<readonly Verdict[]> {
		const failure = await this.#commit(options);
		const outcomes = await Promise.all(this.#outcomes);
		const group = failure && this.#describe(failure);
		if (failure !== undefined) this.#reportFailure(failure);
		return this.#runs.map(({ index, member, isUndone, verdict }) => {
			const outcome = outcomes[index] as RunOutcome<unknown>;
			if (verdict !== undefined) return verdict;
			if (group !== undefined)
				return verdictAfterFailure(group, {
					index,
					outcome,
					isUndone,
					isCautious: member.isCautious,
				});
			return outcome.type === 'returned' || isUndone ? outcome : unusable(outcome.error);
		});
	}

	/** Returns `undefined` if it has committed. */
	async #commit({ preparedAs, onSent }: EndOptions): Promise<Failure | undefined> {
		const { clock, history } = this.#parts;
		const connection = this.#connection;
		if (this.#hasPredicted) await connection.settled();
		if (connection.failure !== undefined) {
			await connection.rollBack();
			return connection.failure;
		}
		const sentAtMs = clock.monotonicMs();
		this.#guard();
		this.#write(preparedAs === undefined ? this.#rows.beforeCommit() : this.#rows.beforePrepare());
		const committed = connection.commit(preparedAs);
		onSent?.();
		const rejected = await committed;
		await connection.settled();
		// Slow writes must not pile up in one group unnoticed.
		if (clock.monotonicMs() - sentAtMs > groupLimits.delayMs + this.#parts.policy.roundTripMs) {
			for (const template of this.#assumed) history.failed(template);
		}
		if (rejected === undefined) return this.#measure();
		const ofCommit = { error: rejected.error, member: undefined, wasAssumed: false };
		const isUnknown = isFlotillaError(rejected.error, 'FLOTILLA_COMMIT_UNKNOWN');
		return isUnknown ? ofCommit : (connection.failure ?? ofCommit);
	}

	#measure(): undefined {
		if (this.#sealedBy !== undefined && this.#connection.isOpen)
			this.#parts.history.took(this.#sealedBy, this.progress.ageMs);
	}

	/** Another process may have changed the schema. The statements hold locks on their tables by now, so it stays as it is found. */
	#guard(): void {
		const { sharing } = this.#parts;
		const connection = this.#connection;
		const guard = this.#runs.length > 1 && connection.isOpen && sharing.guardOf(this.#proofs);
		if (!guard) return;
		connection.execute(guard, ofGroup).catch((error: unknown) => {
			if (error === connection.failure?.error && isRejection(error)) sharing.forget();
		});
	}

	#reportFailure({ error }: Failure): void {
		const { onState } = this.#parts;
		const isUnknown = isFlotillaError(error, 'FLOTILLA_COMMIT_UNKNOWN');
		if (isUnknown) onState?.('transaction.commit-unknown');
		if (this.#runs.length > 1) onState?.(isUnknown ? 'group.commit-unknown' : 'group.failed');
	}

	#describe(failure: Failure): FailedGroup {
		const { isLost, neverBegan } = this.#connection;
		const { members, ageMs } = this.progress;
		const lost =
			neverBegan && ageMs < databaseLimits.closedConnectionMs ? 'lost while idle' : 'lost';
		const { isShared, follows = false } = this.#mode;
		return { failure, members, isShared, follows, connection: isLost ? lost : 'open' };
	}

	/** Rolls back the last member, unless the whole group has failed. */
	async #undo(run: MemberRun, outcome: RunOutcome<unknown> | undefined): Promise<void> {
		const connection = this.#connection;
		await connection.settled();
		const { failure } = connection;
		// It may have had an effect outside, so it runs again only if a wrong assumption may have led it there.
		const mayBeMisled = failure !== undefined && run.undo !== undefined;
		if (outcome?.type === 'awaited-outside' && !mayBeMisled) run.verdict ??= outcome;
		const isOwn = failure?.member === run.index && !isConflict(failure.error) && !connection.isLost;
		if (failure !== undefined && !isOwn) return;
		if (failure !== undefined) {
			run.verdict ??= verdictAfterOwnFailure(failure, {
				isShared: this.#isShared,
				isCautious: run.member.isCautious,
			});
			connection.failure = undefined;
		}
		run.isUndone = true;
		this.#rows.rollBackToSavepoint();
		if (run.undo === 'transaction') await connection.rollBack();
		if (run.undo !== 'savepoint') return;
		connection.rollBackToSavepoint();
		connection.releaseSavepoint();
	}

	#execute(run: MemberRun, statement: SqlStatement): SqlResult | Promise<SqlResult> {
		rejectUnportableValues(statement);
		const { batch, savepoint } = statement;
		if (batch !== undefined && (!run.member.isCautious || batch.kind.insertLast !== undefined)) {
			this.#rows.add(batch, statement.values);
			return oneChange;
		}
		const detour = this.#isShared && this.#isOverdue(run) ? 'alone' : this.#admit(run, statement);
		if (detour !== undefined) throw interrupt(run, detour);
		this.#protect(run);
		if (savepoint !== undefined) return this.#nest(run, statement, savepoint);
		this.#write(this.#rows.before(statement));
		return statement.isWrite ? this.#executeWrite(run, statement) : this.#await(run, statement);
	}

	/** Returns the way that a member must take instead, if it may not run the statement here. */
	#admit(run: MemberRun, statement: SqlStatement): Detour | undefined {
		if (statement.savepoint !== undefined) return undefined;
		const { needsProofs, hasWaited, isSingle, onSealed } = this.#mode;
		const detour = this.#detourOf(run, statement);
		if (detour === undefined && (!isSingle || hasWaited)) return undefined;
		if (needsProofs && (detour === 'alone' || run.index > 0 || hasWaited)) return detour;
		if (this.isSealed) return undefined;
		this.#sealedBy = run.first ?? statement.strings;
		onSealed?.(this.#parts.history.durationMsOf(this.#sealedBy));
		return undefined;
	}

	#detourOf(run: MemberRun, statement: SqlStatement): Detour | undefined {
		const { sharing, history } = this.#parts;
		const { needsProofs } = this.#mode;
		const proof = sharing.proofOf(statement);
		if (proof === 'unproved') return 'alone';
		if (typeof proof === 'string') {
			const detour = proof === 'own commit' ? 'first' : 'alone';
			if (needsProofs) sharing.refused(statement);
			const isNews = needsProofs && (detour === 'alone' || !this.isSealed);
			if (isNews && run.first !== undefined) history.metObstacle(run.first, detour);
			return detour;
		}
		if (proof.objects.length === 0 || this.isSealed) return undefined;
		this.#proofs.add(proof);
		if (run.first !== undefined) return undefined;
		run.first = statement.strings;
		return needsProofs ? history.detourOf(run.first) : undefined;
	}

	/** Runs an operation on the savepoints of a function. A rollback recovers only from a rejection that the function may have seen. */
	async #nest(
		run: MemberRun,
		statement: SqlStatement,
		savepoint: SavepointOperation,
	): Promise<SqlResult> {
		const connection = this.#connection;
		if (savepoint.action === 'rollback') {
			await connection.settled();
			const { failure } = connection;
			const isOwn = failure?.member === run.index && !failure.wasAssumed;
			if (failure !== undefined && !(isOwn && isRejection(failure.error))) throw failure.error;
			if (this.#isShared && failure !== undefined && mayComeFromSharing(failure))
				throw interrupt(run, 'alone');
			connection.failure = undefined;
		}
		this.#rows.nest(savepoint);
		return this.#await(run, statement);
	}

	#executeWrite(run: MemberRun, statement: SqlStatement): SqlResult | Promise<SqlResult> {
		const { history } = this.#parts;
		const { strings } = statement;
		if (this.#mayAssume(run) && history.isIgnored(strings)) return this.#assume(run, statement);
		const changes = this.#mayPredict(run) ? history.usualChanges(strings) : undefined;
		if (changes === undefined) return this.#observe(run, statement);
		this.#predict(run, statement, (result) => {
			history.changed(strings, result.changes);
			return result.changes === changes;
		});
		return { rows: [], changes };
	}

	#mayAssume({ member }: MemberRun): boolean {
		return !member.isCautious && this.#connection.inFlight < groupLimits.statementsAhead;
	}

	/** The check of a prediction takes a round trip before the COMMIT, which pays only if members share it. */
	#mayPredict(run: MemberRun): boolean {
		return this.#isShared && !this.isSealed && this.#mayAssume(run);
	}

	/** Makes the statements of a member undoable. */
	#protect(run: MemberRun): void {
		if (run.undo !== undefined) return;
		run.undo = this.#connection.isOpen ? 'savepoint' : 'transaction';
		if (run.undo === 'savepoint') this.#connection.savepoint();
	}

	#isOverdue({ startMs }: MemberRun): boolean {
		const { clock, policy } = this.#parts;
		return clock.monotonicMs() - startMs > groupLimits.delayMs + 16 * policy.roundTripMs;
	}

	/**
	 * Waits for a statement.
	 *
	 * @param read Converts its result. A further promise would let the errors of skipped statements overtake their cause.
	 */
	#await(
		{ index }: MemberRun,
		statement: SqlStatement,
		read?: (result: SqlResult) => SqlResult,
	): Promise<SqlResult> {
		const { clock, policy } = this.#parts;
		const sentAtMs = clock.monotonicMs();
		const response = this.#connection.execute(statement, { member: index, wasAssumed: false });
		return response.then((result) => {
			// Statements that were sent together count once.
			if (this.#connection.inFlight === 0) this.#roundTrips++;
			policy.measured(clock.monotonicMs() - sentAtMs);
			return read?.(result) ?? result;
		});
	}

	/** Waits for a write, and finds out whether its function needs to. */
	#observe(run: MemberRun, statement: SqlStatement): Promise<SqlResult> {
		const { history } = this.#parts;
		return this.#await(run, statement, ({ changes }) => {
			run.awaited.push(statement.strings);
			history.changed(statement.strings, changes);
			return new LazyResult(() => {
				history.wasRead(statement.strings);
				return changes;
			});
		});
	}

	/** Sends a write, and lets its function continue. */
	#assume(run: MemberRun, statement: SqlStatement): SqlResult {
		let changes: number | undefined;
		this.#sendAhead(run, statement, (result) => {
			changes = result.changes;
		});
		return new LazyResult(() => {
			this.#parts.history.wasRead(statement.strings);
			if (changes !== undefined) return changes;
			// After its function has returned, a member can no longer be undone.
			throw run.hasReturned ? unknownChanges() : interrupt(run, 'cautious');
		});
	}

	/** Sends a write whose function continues with a predicted result. The group commits only if that passes the check. */
	#predict(run: MemberRun, statement: SqlStatement, check: (result: SqlResult) => boolean): void {
		this.#hasPredicted = true;
		this.#sendAhead(run, statement, (result) => {
			if (!check(result)) this.#connection.fail(unusualResult(run));
		});
	}

	#sendAhead(run: MemberRun, statement: SqlStatement, onResult: (result: SqlResult) => void): void {
		const connection = this.#connection;
		this.#assumed.add(statement.strings);
		connection
			.execute(statement, { member: run.index, wasAssumed: true }, onResult)
			.catch((error: unknown) => {
				const isCause = error === connection.failure?.error && !isConflict(error);
				if (isCause) this.#parts.history.failed(statement.strings);
			});
	}

	#write(writes: readonly BatchWrite[]): void {
		for (const { statement, onResult } of writes)
			void this.#connection.execute(statement, ofBatch, onResult);
	}
}

/** Returns an error that ends a function early. Whatever the function does with it, it runs again. */
function interrupt(run: MemberRun, rerun: Rerun): FlotillaError {
	run.verdict = rerun;
	return new FlotillaError(
		'FLOTILLA_DATABASE_CONTENTION',
		'The transaction was interrupted, and runs again.',
	);
}

/** No caller gets its error, because the function runs again. */
function unusualResult({ index }: MemberRun): Failure {
	const error = new FlotillaError(
		'FLOTILLA_DATABASE_STATEMENT',
		'A transaction in a group got an unusual result.',
	);
	return { error, member: index, wasAssumed: true };
}

function unknownChanges(): FlotillaError {
	return new FlotillaError(
		'FLOTILLA_TX_CLOSED',
		'`changes` was read by code that its transaction did not await.',
	);
}
