/**
 * Multi-Paxos: Lamport, "Paxos Made Simple" (2001), section 3. Every member is proposer, acceptor
 * and learner. A leader runs phase 1 once for all undecided slots (this file), then phase 2 for
 * each (`proposer.ts`). Acceptors take slots in any order; members decide them in order.
 *
 * Invariants:
 * - A ballot proposes at most one value for a slot, also over restarts of its member.
 * - An acceptor's promise never falls, and it accepts nothing below it.
 * - Once a value is chosen for a slot, every higher ballot proposes that value there (P2b).
 * - A promise or a vote counts only when it is durable, also a member's own.
 *
 * Differences from the paper:
 * - A member canvasses before it raises the ballot, like Raft's PreVote, so proposers rarely duel.
 * - An acceptor forgets its votes for decided slots. It sends a candidate that lacks such slots
 *   their values instead of a promise.
 * - A change of membership holds from the next slot on, not α slots later, and ends its ballot, as
 *   in Lamport, Malkhi and Zhou, "Stoppable Paxos" (2008). Phase 1 then runs with the new voters,
 *   in a round above the one that chose the change. Votes that older leaders left behind the change
 *   have lower ballots, so they never displace a value that the new voters choose.
 * - Reads, snapshots, learners and the base of a proposal are those of Raft: see `../log`.
 *
 * @module
 */
import type { Member, Of } from '../core/core.ts';
import type { Outbox } from '../core/outbox.ts';
import type { Value } from '../log/entry.ts';
import type { Local } from '../log/local.ts';
import { LogMember, type Parts, type Rules } from '../log/log-member.ts';
import { isMajority } from '../log/membership.ts';
import type { LogProtocol, Snapshot, Status } from '../log/protocol.ts';
import { Ledger } from './ledger.ts';
import { type BallotMessage, formats, type PaxosMessage, type PaxosRecord } from './messages.ts';
import { Proposer } from './proposer.ts';
import { type Ballot, compare, higher, type Vote } from './single-decree.ts';

/** Multi-Paxos with a stable leader. It takes the same inputs as `raft`, with the same effects. */
export const paxos: LogProtocol<PaxosMessage, PaxosRecord> = {
	name: 'paxos',
	...formats,
	create: (options) =>
		new LogMember<BallotMessage, PaxosRecord>(
			options,
			(parts) => new Paxos(parts, options.records),
		),
};

type FromLeader = Of<BallotMessage, 'accept' | 'commit' | 'heartbeat' | 'take-over'>;

class Paxos implements Rules<BallotMessage> {
	role: Status['role'] = 'follower';
	leadership: Proposer | undefined;
	readonly #ledger: Ledger;
	/** The members that support a pre-candidate, or have promised to a candidate. */
	readonly #backers = new Set<Member>();
	/** The highest vote for each slot in the promises to a candidate. */
	readonly #reported = new Map<number, Vote<Value>>();
	#highestRound = 0;
	#askedAtMs = -Infinity;
	readonly #parts: Parts<BallotMessage, PaxosRecord>;
	readonly #local: Local;
	readonly #outbox: Outbox<PaxosMessage, PaxosRecord>;

	constructor(parts: Parts<BallotMessage, PaxosRecord>, records: readonly PaxosRecord[]) {
		this.#parts = parts;
		this.#local = parts.local;
		this.#outbox = parts.outbox;
		this.#ledger = new Ledger(parts.local.log, parts.outbox);
		for (const record of records) this.#ledger.apply(record);
	}

	get term(): number {
		return this.#ledger.promised.round;
	}

	get #decided(): number {
		return this.#local.log.lastIndex;
	}

	get #voters(): readonly Member[] {
		return this.#local.log.membership.voters;
	}

	receive(from: Member, message: BallotMessage): void {
		if ('ballot' in message && !this.#admit(from, message)) return;
		switch (message.kind) {
			case 'canvass':
				if (this.#teach(from, message.decided) || this.#local.hasLiveLeader) break;
				this.#outbox.send(from, { kind: 'support', round: this.term });
				break;
			case 'support':
				this.#highestRound = Math.max(this.#highestRound, message.round);
				if (this.role === 'pre-candidate' && this.#winsWith(from)) this.#prepare();
				break;
			case 'prepare':
				if (!this.#teach(from, message.decided)) this.#promise(from, message);
				break;
			case 'promise':
				if (this.role === 'candidate') this.#collect(from, message);
				break;
			case 'accepted':
				this.leadership?.accepted(from, message);
				if (this.leadership?.isFinished) this.#enterMembership(this.leadership);
				break;
			case 'heartbeat-reply':
				this.leadership?.replied(from, message);
				break;
			case 'catch-up':
				this.#teach(from, message.decided);
				break;
			case 'chosen':
				// A leader's commits vouch for its own proposals, so it learns from its own ballot only.
				if (this.role !== 'leader') this.#learn(from, message);
				break;
			case 'offer':
				if (this.role !== 'leader') this.#parts.transfer.offered(from, message.snapshot);
				break;
			case 'preempted':
				break;
			default:
				this.#follow(from, message);
		}
	}

	timedOut(): void {
		this.stepDown();
		this.#local.putOffElection();
		if (!this.#voters.includes(this.#local.self)) return;
		this.role = 'pre-candidate';
		for (const to of this.#voters)
			this.#outbox.send(to, { kind: 'canvass', decided: this.#decided });
	}

	stepDown(): void {
		if (this.leadership !== undefined) this.#local.putOffElection();
		this.#backers.clear();
		this.#reported.clear();
		this.role = 'follower';
		this.leadership = undefined;
		this.#local.leader = undefined;
	}

	adopted(snapshot: Snapshot, isAhead: boolean): void {
		if (isAhead && this.role !== 'follower') this.stepDown();
		this.#ledger.startOver(snapshot);
	}

	/** Rejects a ballot below the promise, and raises the promise to one above it. */
	#admit(from: Member, { kind, ballot }: { kind: BallotMessage['kind']; ballot: Ballot }): boolean {
		const { promised } = this.#ledger;
		const order = compare(ballot, promised);
		if (order > 0) {
			this.stepDown();
			this.#ledger.promise(ballot);
		} else if (order < 0 && (kind === 'prepare' || kind === 'heartbeat')) {
			this.#outbox.send(from, { kind: 'preempted', ballot: promised });
		}
		return order >= 0;
	}

	#winsWith(backer: Member): boolean {
		return isMajority(this.#local.log.membership, this.#backers.add(backer));
	}

	/** Phase 1a. The ballot is durable before anybody sees it, so no restart uses it again. */
	#prepare(): void {
		const { self, log } = this.#local;
		this.stepDown();
		if (!this.#voters.includes(self)) return;
		this.role = 'candidate';
		this.#local.putOffElection();
		const round = Math.max(this.term, this.#highestRound, log.decided.term) + 1;
		const ballot = { round, member: self };
		this.#ledger.promise(ballot);
		for (const to of this.#voters) {
			this.#outbox.sendAfterSync(to, { kind: 'prepare', ballot, decided: this.#decided });
		}
	}

	/** Phase 1b. */
	#promise(candidate: Member, { ballot, decided }: Of<BallotMessage, 'prepare'>): void {
		const votes = this.#ledger.votesAfter(decided);
		this.#local.putOffElection();
		this.#outbox.sendAfterSync(candidate, { kind: 'promise', ballot, votes });
	}

	#collect(from: Member, promise: Of<BallotMessage, 'promise'>): void {
		for (const vote of promise.votes) {
			this.#reported.set(vote.slot, higher(this.#reported.get(vote.slot), vote));
		}
		if (!this.#winsWith(from)) return;
		this.role = 'leader';
		this.#local.leader = this.#local.self;
		this.leadership = new Proposer(this.#parts, this.#ledger);
		this.leadership.recover(this.#reported);
		this.#reported.clear();
	}

	#enterMembership(finished: Proposer): void {
		if (!this.#voters.includes(this.#local.self)) {
			finished.authority.handOver((voter) => finished.followers.get(voter)?.matchIndex ?? 0);
		}
		finished.flush();
		this.#prepare();
	}

	#follow(leader: Member, message: FromLeader): void {
		this.role = 'follower';
		this.#local.heardLeader(leader);
		if (message.kind === 'accept') {
			this.#accept(leader, message);
			return;
		}
		this.#ledger.commit(message.ballot, message.decided);
		if (message.kind === 'heartbeat') {
			const { ballot, beat } = message;
			this.#outbox.send(leader, { kind: 'heartbeat-reply', ballot, beat, decided: this.#decided });
		}
		const { nowMs, tuning } = this.#local;
		if (this.#decided < message.decided) {
			if (nowMs - this.#askedAtMs >= tuning.heartbeatMs) this.#catchUp(leader);
		} else if (message.kind === 'take-over') this.#prepare();
	}

	/** Phase 2b. A member with too many votes takes only those that it can decide next. */
	#accept(leader: Member, { ballot, slot, values }: Of<BallotMessage, 'accept'>): void {
		const isFull = this.#ledger.votesBytes >= 2 * this.#local.tuning.undecidedBytes;
		if (isFull && slot > this.#decided + 1) return;
		this.#ledger.accept(values.map((value, at) => ({ slot: slot + at, ballot, value })));
		this.#outbox.sendAfterSync(leader, { kind: 'accepted', ballot, slot, count: values.length });
	}

	#catchUp(teacher: Member): void {
		this.#askedAtMs = this.#local.nowMs;
		this.#outbox.send(teacher, { kind: 'catch-up', decided: this.#decided });
	}

	/** Sends a member the values behind its `decided` slot. Returns whether there are any. */
	#teach(to: Member, decided: number): boolean {
		const { log, tuning } = this.#local;
		if (decided >= this.#decided) return false;
		if (decided < log.compactedIndex) {
			this.#outbox.send(to, { kind: 'offer', snapshot: log.snapshot as Snapshot });
		} else {
			const entries = log.after(decided, tuning.messageBytes);
			const hasMore = decided + entries.length < this.#decided;
			this.#outbox.send(to, { kind: 'chosen', slot: decided + 1, entries, hasMore });
		}
		return true;
	}

	#learn(teacher: Member, { slot, entries, hasMore }: Of<BallotMessage, 'chosen'>): void {
		const known = this.#decided + 1 - slot;
		if (known < 0 || known >= entries.length) return;
		// The entries may change the voters, so a campaign must begin again.
		if (this.role !== 'follower') this.stepDown();
		this.#ledger.learn(entries.slice(known));
		if (hasMore) this.#catchUp(teacher);
	}
}
