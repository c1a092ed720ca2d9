/**
 * Raft. "Paper" is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm"
 * (extended version, 2014); "thesis" is Ongaro, "Consensus: Bridging Theory and Practice" (2014).
 *
 * This file has elections (paper, 5.2 and 5.4.1), PreVote (thesis, 9.6) and the follower (paper,
 * 5.3). `leader.ts` has replication. `../log` has the parts that Paxos shares: reads (thesis, 6.4),
 * changes of one member (4.1, 4.2), leadership transfer (3.10) and snapshots (paper, 7).
 *
 * Invariants (paper, figure 3, and one for disks):
 * - Election safety: a term has at most one leader.
 * - Leader append-only: a leader never replaces an entry of its log.
 * - Log matching: two logs with the same term at an index are equal up to that index.
 * - Leader completeness: a leader has every entry that was committed in an earlier term.
 * - State machine safety: no two members decide different entries at one index.
 * - A vote or an acknowledgement counts only when it is durable, also a member's own.
 *
 * Differences from the paper:
 * - Nothing waits for the disk. Messages do, and a member sends its own vote and acknowledgement
 *   to itself. So a leader may commit an entry that only its followers have synced.
 * - Heartbeats are no appends, and their replies wait for no sync: slow disks delay no read.
 * - A rejected vote request gets no reply, and a message of an older term gets only `newer-term`.
 * - The follower fetches a snapshot; the leader only offers it.
 * - There are no client sessions. A proposal names its base, and counts only directly behind it.
 *
 * Differences from etcd's raft: a membership holds once it is appended, as in the thesis; PreVote
 * and CheckQuorum are always on; probes carry no entries; deadlines replace ticks; the commit index
 * is not stored. There are no joint consensus, leases, or forwarded proposals.
 *
 * @module
 */
import type { Member, Of } from '../core/core.ts';
import type { Outbox } from '../core/outbox.ts';
import type { Local } from '../log/local.ts';
import { LogMember, type Parts, type Rules } from '../log/log-member.ts';
import { isMajority } from '../log/membership.ts';
import type { LogProtocol, Snapshot, Status } from '../log/protocol.ts';
import { Leader } from './leader.ts';
import { formats, type RaftMessage, type RaftRecord, type TermMessage } from './messages.ts';

/** Raft, with PreVote, reads at every member, snapshots, and changes of one member at a time. */
export const raft: LogProtocol<RaftMessage, RaftRecord> = {
	name: 'raft',
	...formats,
	create: (options) =>
		new LogMember<TermMessage, RaftRecord>(options, (parts) => new Raft(parts, options.records)),
};

type FromLeader = Of<TermMessage, 'append' | 'commit' | 'heartbeat' | 'offer' | 'timeout-now'>;

const NOBODY = '';

class Raft implements Rules<TermMessage> {
	role: Status['role'] = 'follower';
	term = 0;
	leadership: Leader | undefined;
	#votedFor: Member = NOBODY;
	/** The pre-votes of a pre-candidate, or the votes of a candidate. */
	readonly #votes = new Set<Member>();
	readonly #parts: Parts<TermMessage, RaftRecord>;
	readonly #local: Local;
	readonly #outbox: Outbox<RaftMessage, RaftRecord>;

	constructor(parts: Parts<TermMessage, RaftRecord>, records: readonly RaftRecord[]) {
		this.#parts = parts;
		this.#local = parts.local;
		this.#outbox = parts.outbox;
		const { log } = parts.local;
		for (const record of records) {
			if (record.kind === 'entries') log.replaceAfter(record.prevIndex, record.entries);
			else if (record.kind === 'snapshot') log.adopt(record.snapshot);
			else {
				this.term = record.term;
				this.#votedFor = record.votedFor;
			}
		}
	}

	receive(from: Member, message: TermMessage): void {
		if (!this.#admit(from, message)) return;
		switch (message.kind) {
			case 'request-pre-vote':
				if (this.#isUpToDate(message)) {
					this.#outbox.send(from, { kind: 'pre-vote', term: message.term });
				}
				break;
			case 'pre-vote':
				if (this.role === 'pre-candidate' && this.#winsWith(from)) {
					this.#campaign({ isHandOver: false });
				}
				break;
			case 'request-vote':
				if (this.#isUpToDate(message)) this.#vote(from);
				break;
			case 'vote':
				if (this.role === 'candidate' && this.#winsWith(from)) this.#lead();
				break;
			case 'appended':
			case 'rejected':
			case 'heartbeat-reply':
				this.leadership?.receive(from, message);
				this.#leaveIfRemoved();
				break;
			case 'newer-term':
				break;
			default:
				this.#follow(from, message);
		}
	}

	timedOut(): void {
		this.stepDown();
		this.#local.putOffElection();
		if (!this.#mayCampaign()) return;
		this.role = 'pre-candidate';
		const { lastIndex, lastTerm, membership } = this.#local.log;
		for (const voter of membership.voters) {
			this.#outbox.send(voter, { kind: 'request-pre-vote', term: this.term, lastIndex, lastTerm });
		}
	}

	stepDown(): void {
		// Others keep their timeout, or a candidate that cannot win would hold back those that can.
		if (this.role === 'leader') this.#local.putOffElection();
		this.role = 'follower';
		this.leadership = undefined;
		this.#local.leader = undefined;
		this.#votes.clear();
	}

	adopted(snapshot: Snapshot, isAhead: boolean): void {
		const { log, leader } = this.#local;
		const { index } = snapshot.position;
		this.#outbox.startOver([
			{ kind: 'snapshot', snapshot },
			{ kind: 'term', term: this.term, votedFor: this.#votedFor },
			{ kind: 'entries', prevIndex: index, entries: log.after(index) },
		]);
		if (isAhead && leader !== undefined) this.#acknowledge(leader, index);
	}

	/** Applies the rules about terms (paper, 5.1). Returns whether to handle the message. */
	#admit(from: Member, message: TermMessage): boolean {
		const { kind, term } = message;
		if (term < this.term) {
			if (kind === 'heartbeat' || kind === 'request-pre-vote' || kind === 'request-vote') {
				this.#outbox.send(from, { kind: 'newer-term', term: this.term });
			}
			return false;
		}
		// A member that was cut off or removed must not depose a working leader (thesis, 4.2.3).
		if (kind === 'request-pre-vote') return !this.#local.hasLiveLeader;
		if (kind === 'request-vote' && !message.isHandOver && this.#local.hasLiveLeader) return false;
		if (term > this.term) {
			this.stepDown();
			this.#store(term, NOBODY);
		}
		return true;
	}

	#store(term: number, votedFor: Member): void {
		this.term = term;
		this.#votedFor = votedFor;
		this.#outbox.write({ kind: 'term', term, votedFor });
	}

	/** Until its removal is committed, a voter may be the only one that can win (thesis, 4.2.2). */
	#mayCampaign(): boolean {
		const { self, log } = this.#local;
		return [log.membership, log.outgoingMembership].some((one) => one?.voters.includes(self));
	}

	#campaign({ isHandOver }: { readonly isHandOver: boolean }): void {
		const { self, log } = this.#local;
		const { lastIndex, lastTerm } = log;
		const term = this.term + 1;
		this.stepDown();
		this.role = 'candidate';
		this.#store(term, self);
		this.#vote(self);
		// The requests wait too, or this member could win, restart, and win the same term again.
		const request = { kind: 'request-vote', term, lastIndex, lastTerm, isHandOver } as const;
		for (const voter of log.membership.voters) {
			if (voter !== self) this.#outbox.sendAfterSync(voter, request);
		}
	}

	#isUpToDate({ lastIndex, lastTerm }: { lastIndex: number; lastTerm: number }): boolean {
		const { log } = this.#local;
		return lastTerm === log.lastTerm ? lastIndex >= log.lastIndex : lastTerm > log.lastTerm;
	}

	/** Ignores the membership: a learner may be a voter by an entry that it lacks (thesis, 4.1). */
	#vote(candidate: Member): void {
		if (this.#votedFor === NOBODY) this.#store(this.term, candidate);
		if (this.#votedFor !== candidate) return;
		this.#local.putOffElection();
		this.#outbox.sendAfterSync(candidate, { kind: 'vote', term: this.term });
	}

	#winsWith(voter: Member): boolean {
		return isMajority(this.#local.log.membership, this.#votes.add(voter));
	}

	#lead(): void {
		this.role = 'leader';
		this.#local.leader = this.#local.self;
		this.leadership = new Leader(this.#parts, this.term);
	}

	#leaveIfRemoved(): void {
		if (!this.leadership?.isLeaving || this.leadership.isChanging) return;
		this.leadership.resign();
		this.stepDown();
	}

	#follow(leader: Member, message: FromLeader): void {
		if (this.role === 'leader') throw new Error(`Term ${this.term} has two leaders.`);
		this.role = 'follower';
		this.#local.heardLeader(leader);
		switch (message.kind) {
			case 'append':
				this.#append(leader, message);
				break;
			case 'heartbeat':
				this.#outbox.send(leader, { kind: 'heartbeat-reply', term: this.term, beat: message.beat });
				this.#local.log.decideUpTo(message.commit);
				break;
			case 'commit':
				this.#local.log.decideUpTo(message.commit);
				break;
			case 'offer':
				this.#consider(leader, message.snapshot);
				break;
			case 'timeout-now':
				if (this.#mayCampaign()) this.#campaign({ isHandOver: true });
		}
	}

	#append(leader: Member, append: Of<TermMessage, 'append'>): void {
		const { log } = this.#local;
		const { term, prevIndex, prevTerm, entries, commit } = append;
		if (!this.#has(prevIndex, prevTerm)) {
			const hintIndex = log.lastPossibleMatch(prevIndex, prevTerm);
			const hintTerm = log.termAt(hintIndex) ?? 0;
			this.#outbox.send(leader, { kind: 'rejected', term, prevIndex, hintIndex, hintTerm });
			return;
		}
		// Only a conflict cuts the log: this append may be older than others that were acknowledged.
		const known = entries.findIndex((entry, at) => !this.#has(prevIndex + 1 + at, entry.term));
		if (known !== -1) {
			const news = entries.slice(known);
			log.replaceAfter(prevIndex + known, news);
			this.#outbox.write({ kind: 'entries', prevIndex: prevIndex + known, entries: news });
		}
		// Entries behind those of this append may be left from another leader.
		const provenIndex = prevIndex + entries.length;
		log.decideUpTo(Math.min(commit, provenIndex));
		this.#acknowledge(leader, provenIndex);
	}

	#consider(leader: Member, snapshot: Snapshot): void {
		const { index, term } = snapshot.position;
		if (this.#has(index, term)) this.#acknowledge(leader, index);
		else this.#parts.transfer.offered(leader, snapshot);
	}

	/** Whether the log has this entry of the leader. Compacted entries are committed, so they match. */
	#has(index: number, term: number): boolean {
		const { log } = this.#local;
		return index < log.compactedIndex || log.termAt(index) === term;
	}

	#acknowledge(leader: Member, index: number): void {
		this.#outbox.sendAfterSync(leader, { kind: 'appended', term: this.term, index });
	}
}
