import type { Member } from '../core/core.ts';
import { Outbox } from '../core/outbox.ts';
import { limits } from '../limits.ts';
import type { Authority } from './authority.ts';
import type { Value } from './entry.ts';
import { Local } from './local.ts';
import { changed, promoted } from './membership.ts';
import type {
	Change,
	LogCore,
	LogEffects,
	LogInput,
	LogOptions,
	Proposal,
	Rejection,
	Snapshot,
	Status,
} from './protocol.ts';
import { type ReadMessage, Reads } from './reads.ts';
import { SnapshotTransfer, type TransferMessage } from './snapshot-transfer.ts';

/** The messages that Raft and Paxos share. */
export type SharedMessage = ReadMessage | TransferMessage;

/** The rules in which Raft and Paxos differ: elections, and the acceptance of entries. */
export interface Rules<M> {
	readonly role: Status['role'];
	readonly term: number;
	/** Exists only while this member leads, so no work of a leader outlives its term. */
	readonly leadership: Leadership | undefined;
	receive(from: Member, message: M): void;
	/** The election timeout has passed. */
	timedOut(): void;
	stepDown(): void;
	/** The log has adopted a snapshot, which may be ahead of its decided entries. */
	adopted(snapshot: Snapshot, isAhead: boolean): void;
}

/** A leader during one term. */
export interface Leadership {
	readonly authority: Authority;
	/** Whether an entry of this term is decided, and so all entries of earlier terms. */
	readonly isEstablished: boolean;
	/** Whether a change of membership is undecided. */
	readonly isChanging: boolean;
	/** Whether it takes no further entries for now. */
	readonly isFull: boolean;
	/** The other members, and the index up to which each has the log. */
	readonly followers: ReadonlyMap<Member, { readonly matchIndex: number }>;
	append(value: Value): void;
	/** A heartbeat interval has ended: messages without a reply may be repeated. */
	tick(): void;
	/** Sends all that is due. */
	flush(): void;
}

/** The parts that rules work with. */
export interface Parts<M, R> {
	readonly local: Local;
	readonly outbox: Outbox<M | SharedMessage, R>;
	readonly transfer: SnapshotTransfer;
}

/** A member of a replicated log: admits proposals and changes, and routes all inputs. */
export class LogMember<M extends { readonly kind: string }, R>
	implements LogCore<M | SharedMessage, R>
{
	readonly #outbox = new Outbox<M | SharedMessage, R>();
	readonly #local: Local;
	readonly #reads: Reads;
	readonly #transfer: SnapshotTransfer;
	readonly #rules: Rules<M>;
	/** A learner has caught up if it reaches this index within an election timeout. */
	#catchUp = { index: 0, sinceMs: -Infinity };

	constructor(options: LogOptions<R>, rulesOf: (parts: Parts<M, R>) => Rules<M>) {
		this.#local = new Local(options);
		this.#reads = new Reads(this.#local, this.#outbox);
		this.#transfer = new SnapshotTransfer(this.#local, this.#outbox);
		this.#rules = rulesOf({ local: this.#local, outbox: this.#outbox, transfer: this.#transfer });
	}

	step(nowMs: number, input: LogInput<M | SharedMessage>): void {
		this.#local.nowMs = nowMs;
		if (input.kind === 'message') this.#receive(input.from, input.message);
		else if (input.kind === 'wake') this.#wake();
		else if (input.kind === 'read') this.#reads.begin(input.id);
		else if (input.kind === 'hand-over') this.#handOver();
		else if (input.kind === 'snapshot') this.#adopt(input.snapshot);
		else if (input.kind === 'loaded') this.#transfer.loaded(input.request, input.bytes);
		else if (input.kind === 'stored') this.#transfer.stored();
		else {
			const reason = input.kind === 'propose' ? this.#propose(input) : this.#change(input);
			if (reason !== undefined) this.#local.results.rejected.push({ id: input.id, reason });
		}
	}

	drain(): LogEffects<M | SharedMessage, R> {
		const { leadership } = this.#rules;
		this.#reads.flush();
		if (leadership?.isEstablished) leadership.authority.resolveReads();
		leadership?.flush();
		const dueMs = leadership?.authority.wakeAtMs ?? this.#local.electionAtMs;
		return this.#local.results.drain(this.#outbox.drain(Math.min(dueMs, this.#reads.wakeAtMs)));
	}

	inspect(): Status {
		const { role, term, leadership } = this.#rules;
		const { leader, log } = this.#local;
		const followers = [...(leadership?.followers ?? [])];
		return {
			role,
			term,
			leader,
			isWriter: leadership?.isEstablished ?? false,
			decided: log.decided,
			snapshot: log.snapshot,
			isSendingSnapshot: this.#transfer.isSending,
			followers: followers.map(([member, { matchIndex }]) => ({ member, index: matchIndex })),
		};
	}

	#receive(from: Member, message: M | SharedMessage): void {
		const { leadership } = this.#rules;
		if (!isShared(message)) this.#rules.receive(from, message);
		else if (message.kind === 'read-index') leadership?.authority.read(from, message.ids);
		else if (message.kind === 'read-at') this.#reads.responded(message);
		else this.#transfer.receive(from, message);
	}

	#wake(): void {
		const { leadership } = this.#rules;
		this.#reads.expire();
		if (leadership === undefined) {
			if (this.#local.nowMs >= this.#local.electionAtMs) this.#rules.timedOut();
		} else if (leadership.authority.isLost) {
			this.#rules.stepDown();
		} else if (leadership.authority.tick()) {
			leadership.tick();
			this.#promote(leadership);
		}
	}

	#propose(proposal: Proposal): Rejection['reason'] | undefined {
		const { leadership } = this.#rules;
		if (proposal.id === '' || proposal.id === proposal.base) {
			throw new TypeError('The id of a proposal must be neither empty nor its base.');
		}
		if (proposal.data.length > limits.proposalBytes) return 'too-large';
		if (leadership === undefined) return 'not-leader';
		if (leadership.isFull || leadership.authority.successor !== undefined) return 'busy';
		leadership.append(proposal);
		return undefined;
	}

	#change(change: Change): Rejection['reason'] | undefined {
		const { leadership } = this.#rules;
		if (leadership === undefined) return 'not-leader';
		if (!mayChange(leadership)) return 'busy';
		const membership = changed(this.#local.log.membership, change);
		if (membership === undefined) return 'invalid-change';
		leadership.append({ kind: 'membership', id: change.id, membership });
		return undefined;
	}

	/** Makes a learner a voter once it lags by less than an election timeout (thesis, 4.2.1). */
	#promote(leadership: Leadership): void {
		const { log, nowMs } = this.#local;
		if (log.membership.learners.length === 0 || !mayChange(leadership)) return;
		if (!this.#local.isRecent(this.#catchUp.sinceMs)) {
			this.#catchUp = { index: log.decided.index, sinceMs: nowMs };
		}
		const learner = log.membership.learners.find(
			(member) => matchIndexOf(leadership, member) >= this.#catchUp.index,
		);
		if (learner === undefined) return;
		const membership = promoted(log.membership, learner);
		leadership.append({ kind: 'membership', id: '', membership });
	}

	#handOver(): void {
		const { leadership } = this.#rules;
		leadership?.authority.handOver((voter) => matchIndexOf(leadership, voter));
	}

	#adopt(snapshot: Snapshot): void {
		const { log, tuning } = this.#local;
		const isAhead = snapshot.position.index > log.decided.index;
		if (log.adopt(snapshot, tuning.keptBytes)) this.#rules.adopted(snapshot, isAhead);
	}
}

/**
 * Majorities overlap only if their memberships differ by one voter. So a change waits for the one
 * before it, and for an entry of this term, which rules out an unseen change of an earlier leader
 * (Ongaro, "bug in single-server membership changes", raft-dev, 2015).
 */
function mayChange({ isEstablished, isChanging, authority }: Leadership): boolean {
	return isEstablished && !isChanging && authority.successor === undefined;
}

function matchIndexOf({ followers }: Leadership, member: Member): number {
	return followers.get(member)?.matchIndex ?? 0;
}

function isShared(message: { readonly kind: string }): message is SharedMessage {
	const { kind } = message;
	return kind === 'read-index' || kind === 'read-at' || kind === 'fetch' || kind === 'piece';
}
