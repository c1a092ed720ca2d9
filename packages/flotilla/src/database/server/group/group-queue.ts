import type { Clock, Timer } from '../../../host/clock.ts';
import type { Isolation } from '../../../host/database.ts';
import { InFlight } from '../../../host/in-flight.ts';
import type { RunOutcome } from '../../session/session-run.ts';
import { type ConnectionPool, overloaded } from '../connection-pool.ts';
import type { Contention } from '../contention.ts';
import type { ServerConnection, TransactionStart } from '../server-connection.ts';
import { GroupConnection } from './group-connection.ts';
import { type GroupLoad, groupLimits } from './group-policy.ts';
import { failed, type Verdict } from './group-verdicts.ts';
import {
	type GroupMode,
	type Member,
	TransactionGroup,
	type TransactionGroupParts,
} from './transaction-group.ts';

export interface GroupQueueParts extends TransactionGroupParts {
	/** The name for error messages. */
	readonly database: string;
	readonly isolation: Isolation;
	readonly pool: ConnectionPool;
	/** The pool for transactions that run alone, if a slow one must not occupy `pool`. */
	readonly overflow?: ConnectionPool;
	/** Whether a transaction that runs alone may use a second connection of the pool, to take its turn. */
	readonly hasSpareConnection?: boolean;
	/** Absent if its transactions do not conflict. */
	readonly contention?: Contention;
	/** Whether the service or its schema forbids all groups. Never rejects. */
	readonly forbidsGroups: () => Promise<boolean>;
	/** The limit `queuedTransactions`. */
	readonly queuedMax: number;
	readonly clock: Pick<Clock, 'monotonicMs' | 'defer' | 'setTimer'>;
}

/** One attempt at a transaction. */
export interface TransactionRequest extends Pick<Member, 'work' | 'isTrial'> {
	/** The number of conflicts that it has lost. */
	readonly losses: number;
	/** The id under which it is prepared instead of committed. */
	readonly preparedAs?: string | undefined;
}

interface Waiting extends Member {
	/** Its number in the order of arrival. */
	readonly arrival: number;
	resolve(verdict: Verdict): void;
}

/** A group from the decision to start it until it has ended. */
interface Slot {
	responses: number;
	isStalled: boolean;
	/** Whether it has the turn. Its timeouts then bound the wait for it. */
	hasTurn: boolean;
}

const alone: GroupMode = { isShared: false, needsProofs: false };

/** Forms groups from the transactions that wait, and runs a transaction again if its group asks for that. */
export class GroupQueue {
	readonly #parts: GroupQueueParts;
	readonly #waiting: Waiting[] = [];
	readonly #slots = new InFlight<Slot>();
	#arrivals = 0;
	/** Whether a group has yet to take its first member. */
	#isStarting = false;
	#stallTimer: Timer | undefined;

	constructor(parts: GroupQueueParts) {
		this.#parts = parts;
	}

	/** Runs a transaction until it has an outcome, which may be a conflict. Rejects with `FLOTILLA_OVERLOADED`. */
	async run(request: TransactionRequest): Promise<RunOutcome<unknown>> {
		const { policy, clock, contention, database, queuedMax } = this.#parts;
		const { work, losses, preparedAs } = request;
		if (this.#waiting.length >= queuedMax) throw overloaded(database, queuedMax);
		if (contention !== undefined && preparedAs === undefined)
			policy.lost(losses, clock.monotonicMs());
		const arrival = ++this.#arrivals;
		let member: Member = { work, isTrial: request.isTrial, isCautious: false };
		let isAlone = preparedAs !== undefined || losses > groupLimits.lossesInGroups;
		for (let reruns = 0; !isAlone; reruns++) {
			const verdict = await this.#inGroup(member, arrival, reruns > 0);
			if (typeof verdict !== 'string') return verdict;
			isAlone =
				verdict === 'alone' || verdict === 'reconnect' || reruns >= groupLimits.rerunsInGroups;
			member = { work, isTrial: false, isCautious: member.isCautious || verdict === 'cautious' };
		}
		const attempt = () => this.#alone(member, request);
		return contention?.run(losses, attempt) ?? attempt();
	}

	#inGroup(
		{ work, isTrial, isCautious }: Member,
		arrival: number,
		isRerun: boolean,
	): Promise<Verdict> {
		const { promise, resolve } = Promise.withResolvers<Verdict>();
		const waiting = { work, isTrial, isCautious, arrival, resolve };
		if (isRerun) this.#waiting.unshift(waiting);
		else this.#waiting.push(waiting);
		this.#plan();
		return promise;
	}

	async #alone(
		first: Member,
		{ losses, preparedAs }: TransactionRequest,
	): Promise<RunOutcome<unknown>> {
		const { isolation, policy, clock } = this.#parts;
		const pool = this.#parts.overflow ?? this.#parts.pool;
		const start = { readOnly: false, isolation, losses };
		// A prepared transaction holds its locks beyond its turn.
		const hasLost = losses >= groupLimits.lossesBeforeTurns && preparedAs === undefined;
		for (let member = first, mayReconnect = true; ;) {
			const run = () =>
				pool.use(async (server) => {
					const connection = new GroupConnection(server, start, ignore);
					const group = new TransactionGroup(connection, alone, this.#parts);
					await group.add(member);
					const [only] = await group.end(preparedAs);
					return [only as Verdict, connection.failure?.error] as const;
				});
			const takesTurn =
				hasLost && this.#parts.hasSpareConnection === true && policy.takesTurn(clock.monotonicMs());
			const [verdict, error] = await (takesTurn ? this.#inTurn(pool, start, run) : run());
			if (typeof verdict !== 'string') return verdict;
			if (verdict === 'reconnect' && !mayReconnect) return failed(error);
			mayReconnect &&= verdict !== 'reconnect';
			member = {
				...member,
				isTrial: false,
				isCautious: member.isCautious || verdict === 'cautious',
			};
		}
	}

	/**
	 * Holds the turn on another connection. A transaction that waited for it itself would begin before those whose commits it
	 * then sees, so its `now()` could lie before theirs. Only one has the turn, so only one needs the spare connection.
	 */
	async #inTurn<T>(
		pool: ConnectionPool,
		start: TransactionStart,
		work: () => Promise<T>,
	): Promise<T> {
		const inTurn = await pool.use(async (server) => {
			const holder = new GroupConnection(server, start, ignore);
			if (!(await this.#takeTurn(holder))) return undefined;
			return { result: await work().finally(() => holder.rollBack()) };
		});
		return inTurn === undefined ? work() : inTurn.result;
	}

	#plan(): void {
		if (this.#isStarting || this.#waiting.length === 0) return;
		const { policy, clock } = this.#parts;
		if (policy.mayStart(this.#load, clock.monotonicMs())) {
			this.#isStarting = true;
			// The transactions that arrive in the same turn share the group.
			clock.defer(() => void this.#runSlot());
		} else if (!policy.isFull(this.#load)) this.#watchForStalls();
	}

	get #load(): GroupLoad {
		let stalled = 0;
		for (const { isStalled, hasTurn } of this.#slots.values())
			stalled += Number(isStalled && !hasTurn);
		return { waiting: this.#waiting.length, running: this.#slots.size, stalled };
	}

	#watchForStalls(): void {
		if (this.#stallTimer !== undefined) return;
		const { clock } = this.#parts;
		const before = this.#slots.values().map((slot) => ({ slot, responses: slot.responses }));
		const check = (): void => {
			this.#stallTimer = undefined;
			for (const { slot, responses } of before) slot.isStalled ||= slot.responses === responses;
			this.#plan();
		};
		// A busy process reads its sockets only after its timers.
		this.#stallTimer = clock.setTimer(groupLimits.stalledMs, () => clock.defer(check));
	}

	async #runSlot(): Promise<void> {
		const { pool, contention, forbidsGroups } = this.#parts;
		const slot: Slot = { responses: 0, isStalled: false, hasTurn: false };
		this.#slots.add(slot);
		const count = this.#waiting.length;
		let hasStarted = false;
		const run = (server: ServerConnection): Promise<void> => {
			hasStarted = true;
			return this.#runGroup(server, slot, count > 1);
		};
		try {
			if (count > 1 && (await forbidsGroups())) this.#dismiss(count, 'alone');
			else await (contention?.together(() => pool.use(run)) ?? pool.use(run));
		} catch (error) {
			// While other groups have connections, the remaining transactions can wait for those.
			this.#dismiss(this.#slots.size > 1 ? 1 : count, failed(error));
		}
		if (!hasStarted) this.#isStarting = false;
		this.#slots.delete(slot);
		this.#plan();
	}

	#dismiss(count: number, verdict: Verdict): void {
		for (const { resolve } of this.#waiting.splice(0, count)) resolve(verdict);
	}

	/** @param mayShare Whether the schema is known to allow groups. */
	async #runGroup(server: ServerConnection, slot: Slot, mayShare: boolean): Promise<void> {
		const { isolation, policy, clock, contention, overflow } = this.#parts;
		const takesTurn = contention !== undefined && policy.takesTurn(clock.monotonicMs());
		const isShared = takesTurn || overflow !== undefined || (mayShare && this.#waiting.length > 1);
		const statementTimeoutMs = isShared ? groupLimits.delayMs : undefined;
		const mayDeadlock = isShared && !takesTurn && contention !== undefined;
		const lockTimeoutMs = mayDeadlock ? policy.lockTimeoutMs(clock.monotonicMs()) : undefined;
		const start = { readOnly: false, isolation, losses: 0, statementTimeoutMs, lockTimeoutMs };
		const connection = new GroupConnection(server, start, () => void slot.responses++);
		if (takesTurn) slot.hasTurn = await this.#takeTurn(connection);
		// By the next turn this group has taken all that it can without waiting. It takes its first member at once.
		if (this.#waiting.length > 1) clock.defer(this.#endStart);
		else this.#isStarting = false;
		const mayGrow = isShared && mayShare;
		const mode = { isShared, needsProofs: mayGrow || takesTurn };
		const group = new TransactionGroup(connection, mode, this.#parts);
		const members = await this.#fill(group, mayGrow);
		const verdicts = await group.end();
		if (connection.wasBlocked) policy.blocked(clock.monotonicMs());
		if (slot.hasTurn && connection.hasTimedOut) policy.timedOutInTurn(clock.monotonicMs());
		for (const [index, { resolve }] of members.entries()) resolve(verdicts[index] as Verdict);
	}

	readonly #endStart = (): void => {
		this.#isStarting = false;
		this.#plan();
	};

	/**
	 * Members stay in the queue until they start, so that another group can take them if this one is slow. A transaction that
	 * arrives later must not join: the snapshot of this group may lack a commit that has returned before it began.
	 */
	async #fill(group: TransactionGroup, mayGrow: boolean): Promise<readonly Waiting[]> {
		const { policy, clock } = this.#parts;
		const lastArrival = this.#arrivals;
		const members: Waiting[] = [];
		do {
			const [member] = this.#waiting;
			if (member === undefined || member.arrival > lastArrival) break;
			this.#waiting.shift();
			members.push(member);
			await group.add(member);
		} while (
			mayGrow &&
			!group.hasFailed &&
			policy.mayGrow(group.progress, this.#load, clock.monotonicMs())
		);
		return members;
	}

	async #takeTurn(connection: GroupConnection): Promise<boolean> {
		const { policy, clock } = this.#parts;
		const hasTurn = await connection.takeTurn();
		if (!hasTurn) policy.missedTurn(clock.monotonicMs());
		return hasTurn;
	}
}

function ignore(): void {}
