import type { Clock, Timer } from '../../../host/clock.ts';
import { InFlight } from '../../../host/in-flight.ts';
import type { RunOutcome } from '../../session/session-run.ts';
import { overloaded } from '../connection-pool.ts';
import type { Contention } from '../contention.ts';
import type { ServerConnection } from '../server-connection.ts';
import { GroupConnection } from './group-connection.ts';
import { type GroupLoad, groupLimits } from './group-policy.ts';
import { failed, type Verdict } from './group-verdicts.ts';
import { type AloneParts, type Attempt, runAlone, takeTurn } from './run-alone.ts';
import { type GroupMode, type Member, TransactionGroup } from './transaction-group.ts';

export interface GroupQueueParts extends AloneParts {
	/** The name for error messages. */
	readonly database: string;
	/** Absent if its transactions do not conflict. */
	readonly contention?: Contention;
	/** Whether the service or its schema forbids all groups. Never rejects. */
	readonly forbidsGroups: () => Promise<boolean>;
	/** The limit `queuedTransactions`. */
	readonly queuedMax: number;
	readonly clock: Pick<Clock, 'monotonicMs' | 'defer' | 'setTimer'>;
}

/** One attempt at a transaction. */
export interface TransactionRequest extends Pick<Member, 'work' | 'isTrial'>, Attempt {
	/** Called when a group has undone a run of its function, which then waits for the next. */
	readonly waitsAgain?: (() => void) | undefined;
}

interface Waiting extends Member {
	/** Its number in the order of arrival. */
	readonly arrival: number;
	/** Whether it must be the first member of its group. */
	readonly isFirst: boolean;
	resolve(verdict: Verdict): void;
}

/** A group and those that follow it on its connection, from the decision to start it until all have ended. */
class Slot {
	readonly startMs: number;
	/** Whether the service and its schema allow several members. Nobody asks for a single transaction. */
	sharing: 'allowed' | 'forbidden' | 'unknown' = 'unknown';
	/** See `SeriesProgress`. */
	groups = 0;
	paceMs = 0;
	owedMs = 0;
	responses = 0;
	isStalled = false;
	/** Whether it has the turn. Its timeouts then bound the wait for it. */
	hasTurn = false;

	constructor(startMs: number) {
		this.startMs = startMs;
	}
}

type Later = (callback: () => void) => void;

/** Forms groups from the transactions that wait, and runs a transaction again if its group asks for that. */
export class GroupQueue {
	readonly #parts: GroupQueueParts;
	readonly #waiting: Waiting[] = [];
	readonly #slots = new InFlight<Slot>();
	#arrivals = 0;
	/** The slot that has yet to take its first members. */
	#starting: Slot | undefined;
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
		let isFirst = false;
		let isAlone = preparedAs !== undefined || losses > groupLimits.lossesInGroups;
		for (let reruns = 0; !isAlone; reruns++) {
			// It has waited through the backlog already. Doing so after each conflict would use up its deadline.
			const isRerun = reruns > 0 || losses > 0;
			const verdict = await this.#inGroup(member, { arrival, isFirst, isRerun });
			if (typeof verdict !== 'string') return verdict;
			request.waitsAgain?.();
			isFirst ||= verdict === 'first';
			isAlone =
				verdict === 'alone' ||
				verdict === 'reconnect' ||
				reruns >= groupLimits.rerunsInGroups ||
				(isFirst && losses >= groupLimits.lossesBeforeTurns);
			member = { work, isTrial: false, isCautious: member.isCautious || verdict === 'cautious' };
		}
		const attempt = () => runAlone(this.#parts, member, request);
		return contention?.run(losses, attempt) ?? attempt();
	}

	#inGroup(
		{ work, isTrial, isCautious }: Member,
		{ arrival, isFirst, isRerun }: Pick<Waiting, 'arrival' | 'isFirst'> & { isRerun: boolean },
	): Promise<Verdict> {
		const { promise, resolve } = Promise.withResolvers<Verdict>();
		const waiting = { work, isTrial, isCautious, arrival, isFirst, resolve };
		if (isRerun) this.#waiting.unshift(waiting);
		else this.#waiting.push(waiting);
		this.#plan();
		return promise;
	}

	/** @param when By default the next turn, so that the transactions which arrive in this one share the group. */
	#plan(when: Later = this.#nextTurn): void {
		if (this.#starting !== undefined || this.#waiting.length === 0) return;
		const { policy, clock } = this.#parts;
		const [load, nowMs] = [this.#load, clock.monotonicMs()];
		if (policy.mayStart(load, nowMs)) {
			const slot = new Slot(nowMs);
			this.#starting = slot;
			when(() => void this.#runSlot(slot));
		} else if (!policy.isFull(load)) this.#watchForStalls();
	}

	readonly #nextTurn: Later = (callback) => this.#parts.clock.defer(callback);

	get #load(): GroupLoad {
		let stalled = 0;
		let paceMs = 0;
		for (const slot of this.#slots.values()) {
			if ((slot.isStalled && !slot.hasTurn) || slot.paceMs > groupLimits.seriesMs) stalled++;
			else paceMs = Math.max(paceMs, slot.paceMs);
		}
		return { waiting: this.#waiting.length, running: this.#slots.size, stalled, paceMs };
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

	async #runSlot(slot: Slot): Promise<void> {
		const { pool, contention, forbidsGroups } = this.#parts;
		const count = this.#waiting.length;
		const run = (server: ServerConnection): Promise<void> => this.#runGroup(server, slot);
		this.#slots.add(slot);
		try {
			if (count > 1) slot.sharing = (await forbidsGroups()) ? 'forbidden' : 'allowed';
			if (count > 0) await (contention?.together(() => pool.use(run)) ?? pool.use(run));
		} catch (error) {
			// While other groups have connections, the remaining transactions can wait for those.
			this.#dismiss(this.#slots.size > 1 ? 1 : count, failed(error));
		}
		this.#slots.delete(slot);
		this.#endStart(slot);
	}

	#dismiss(count: number, verdict: Verdict): void {
		for (const { resolve } of this.#waiting.splice(0, count)) resolve(verdict);
	}

	/**
	 * Runs a group. If its only member needs its own commit, the next group begins in the packet of that COMMIT, and so on. Such a
	 * series shares round trips and one process of the server, and its transactions cannot conflict with each other.
	 */
	async #runGroup(server: ServerConnection, slot: Slot): Promise<void> {
		const { isolation, policy, clock, contention, overflow } = this.#parts;
		const follows = slot.groups++ > 0;
		const takesTurn = this.#needsTurn;
		const hasNeighbors = follows || (slot.sharing !== 'unknown' && this.#waiting.length > 1);
		const isShared = takesTurn || hasNeighbors || overflow !== undefined;
		const statementTimeoutMs = isShared ? groupLimits.delayMs : undefined;
		const mayDeadlock = isShared && !takesTurn && contention !== undefined;
		const lockTimeoutMs = mayDeadlock ? policy.lockTimeoutMs(clock.monotonicMs()) : undefined;
		const start = { readOnly: false, isolation, losses: 0, statementTimeoutMs, lockTimeoutMs };
		const connection = new GroupConnection(server, start, () => void slot.responses++);
		if (takesTurn) slot.hasTurn = await takeTurn(this.#parts, connection);
		if (follows) slot.isStalled = false;
		// By the next turn this group has taken all that it can without waiting. It takes its first member at once.
		else if (this.#waiting.length > 1) clock.defer(() => this.#endStart(slot));
		else this.#starting = undefined;
		let paceMs = 0;
		const mode: GroupMode = {
			isShared,
			needsProofs: hasNeighbors || takesTurn || (isShared && slot.sharing === 'allowed'),
			hasWaited: slot.hasTurn,
			follows,
			isSingle: slot.sharing === 'forbidden',
			onSealed: (durationMs) => {
				paceMs = durationMs;
				this.#sealed(server, slot, durationMs);
			},
		};
		const group = new TransactionGroup(connection, mode, this.#parts);
		const members = await this.#fill(group, isShared && slot.sharing === 'allowed');
		let next: Promise<void> | undefined;
		const onSent = (): void => {
			if (hasNeighbors && group.isSealed && this.#mayFollow(server, slot))
				next = this.#runGroup(server, slot);
		};
		const verdicts = await group.end({ onSent });
		slot.owedMs -= paceMs;
		if (connection.wasBlocked) policy.blocked(clock.monotonicMs());
		if (slot.hasTurn && connection.hasTimedOut) policy.timedOutInTurn(clock.monotonicMs());
		for (const [index, { resolve }] of members.entries()) resolve(verdicts[index] as Verdict);
		if (next !== undefined) await next;
	}

	/** A transaction that needs its own commit cannot wait for the turn: see `runAlone`. */
	get #needsTurn(): boolean {
		const { policy, clock, contention } = this.#parts;
		if (contention === undefined || this.#waiting[0]?.isFirst) return false;
		return policy.takesTurn(clock.monotonicMs());
	}

	#mayFollow(server: ServerConnection, { groups, paceMs, owedMs, startMs }: Slot): boolean {
		if (this.#waiting.length === 0 || this.#needsTurn || server.isLost) return false;
		const { policy, clock } = this.#parts;
		return policy.mayFollow({ groups, paceMs, owedMs, ageMs: clock.monotonicMs() - startMs });
	}

	/** The next slot need not wait for a turn, in which a busy process would start only this one transaction. */
	#sealed(server: ServerConnection, slot: Slot, durationMs: number): void {
		slot.paceMs = durationMs;
		slot.owedMs += durationMs;
		if (this.#mayFollow(server, slot)) this.#plan();
		else this.#endStart(slot, soon);
	}

	#endStart(slot: Slot, when?: Later): void {
		if (this.#starting === slot) this.#starting = undefined;
		this.#plan(when);
	}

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
			if (member.isFirst && members.length > 0) break;
			this.#waiting.shift();
			members.push(member);
			await group.add(member);
		} while (
			mayGrow &&
			!group.hasFailed &&
			!group.isSealed &&
			policy.mayGrow(group.progress, this.#load, clock.monotonicMs())
		);
		return members;
	}
}

function soon(callback: () => void): void {
	void Promise.resolve().then(callback);
}
