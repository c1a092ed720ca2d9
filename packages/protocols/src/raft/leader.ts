import type { Member, Of } from '../core/core.ts';
import type { Outbox } from '../core/outbox.ts';
import { Authority } from '../log/authority.ts';
import { bytesOf, type Entry, type Value } from '../log/entry.ts';
import type { Local } from '../log/local.ts';
import type { Leadership, Parts } from '../log/log-member.ts';
import { membersOf, reachedByMajority } from '../log/membership.ts';
import type { RaftMessage, RaftRecord, TermMessage } from './messages.ts';
import { Progress } from './progress.ts';

/** Raft's leader during one term: it replicates its log and commits (paper, 5.3 and 5.4.2). */
export class Leader implements Leadership {
	readonly authority: Authority;
	readonly followers: Map<Member, Progress> = new Map();
	readonly #local: Local;
	readonly #outbox: Outbox<RaftMessage, RaftRecord>;
	readonly #term: number;
	/** The leader's own log is durable up to here. */
	#syncedIndex = 0;
	#hasAppended = false;
	#hasCalledSuccessor = false;

	constructor({ local, outbox }: Parts<TermMessage, RaftRecord>, term: number) {
		this.#local = local;
		this.#outbox = outbox;
		this.#term = term;
		this.authority = new Authority(local, outbox);
		this.#trackMembers();
		this.append({ kind: 'no-op' });
	}

	get isEstablished(): boolean {
		return this.#local.log.decided.term === this.#term;
	}

	get isChanging(): boolean {
		return this.#local.log.outgoingMembership !== undefined;
	}

	get isFull(): boolean {
		const { log, tuning } = this.#local;
		return log.undecidedBytes >= tuning.undecidedBytes || this.isLeaving;
	}

	/** Whether the leader has appended its own removal. It leads until that is committed. */
	get isLeaving(): boolean {
		return !this.#local.log.membership.voters.includes(this.#local.self);
	}

	append(value: Value): void {
		const { log } = this.#local;
		const entries = [{ term: this.#term, value }];
		this.#outbox.write({ kind: 'entries', prevIndex: log.lastIndex, entries });
		log.replaceAfter(log.lastIndex, entries);
		this.#hasAppended = true;
		if (value.kind === 'membership') this.#trackMembers();
	}

	receive(from: Member, reply: Of<TermMessage, 'appended' | 'rejected' | 'heartbeat-reply'>): void {
		const { self, log } = this.#local;
		const progress = this.followers.get(from);
		if (reply.kind === 'appended') {
			if (from === self) this.#syncedIndex = Math.max(this.#syncedIndex, reply.index);
			progress?.acknowledged(reply.index);
			if (reply.index > log.decided.index) this.#commit();
		} else if (reply.kind === 'rejected') {
			progress?.rejected(reply.prevIndex, log.lastPossibleMatch(reply.hintIndex, reply.hintTerm));
		} else {
			this.authority.replied(from, reply.beat);
			progress?.heard();
		}
	}

	tick(): void {
		for (const progress of this.followers.values()) progress.tick();
		this.#hasCalledSuccessor = false;
	}

	flush(): void {
		const { self, log } = this.#local;
		const term = this.#term;
		if (this.#hasAppended) {
			this.#outbox.sendAfterSync(self, { kind: 'appended', term, index: log.lastIndex });
			this.#hasAppended = false;
		}
		const beat = this.authority.nextBeat();
		for (const [to, progress] of this.followers) {
			this.#replicate(to, progress);
			// Behind `matchIndex` the follower may have other entries than those that are committed.
			const commit = Math.min(log.decided.index, progress.matchIndex);
			if (beat !== undefined) this.#outbox.send(to, { kind: 'heartbeat', term, beat, commit });
			else if (commit > progress.sentCommit)
				this.#outbox.send(to, { kind: 'commit', term, commit });
			progress.sentCommit = Math.max(progress.sentCommit, commit);
		}
		this.#callSuccessor();
	}

	/** Sends the last messages of a leader that has left the group. */
	resign(): void {
		this.authority.handOver((voter) => this.#matchIndexOf(voter));
		this.flush();
	}

	#commit(): void {
		const { log } = this.#local;
		const index = reachedByMajority(log.membership, (voter) => this.#matchIndexOf(voter));
		// A later leader can still replace an entry of an older term on a majority (figure 8).
		if (log.termAt(index) === this.#term) log.decideUpTo(index);
	}

	#matchIndexOf(member: Member): number {
		if (member === this.#local.self) return this.#syncedIndex;
		return this.followers.get(member)?.matchIndex ?? 0;
	}

	#replicate(to: Member, progress: Progress): void {
		const { log, tuning } = this.#local;
		const snapshot = progress.sentIndex < log.compactedIndex ? log.snapshot : undefined;
		if (snapshot && progress.state === 'replicate') progress.probe(progress.sentIndex);
		if (progress.isProbeDue) {
			progress.isProbeDue = false;
			if (snapshot) this.#outbox.send(to, { kind: 'offer', term: this.#term, snapshot });
			else this.#sendAppend(to, progress, []);
		}
		if (progress.state === 'probe') return;
		while (progress.sentIndex < log.lastIndex && progress.inFlightBytes < tuning.inFlightBytes) {
			const roomBytes = tuning.inFlightBytes - progress.inFlightBytes;
			const entries = log.after(progress.sentIndex, Math.min(tuning.messageBytes, roomBytes));
			const sizeBytes = entries.reduce((sum, entry) => sum + bytesOf(entry), 0);
			this.#sendAppend(to, progress, entries);
			progress.sent(entries.length, sizeBytes);
			progress.sentCommit = Math.min(log.decided.index, progress.sentIndex);
		}
	}

	/** Does not wait for the leader's own sync: all disks write at once (thesis, 10.2.1). */
	#sendAppend(to: Member, { sentIndex }: Progress, entries: readonly Entry[]): void {
		const { log } = this.#local;
		this.#outbox.send(to, {
			kind: 'append',
			term: this.#term,
			prevIndex: sentIndex,
			prevTerm: log.termAt(sentIndex) as number,
			entries,
			commit: log.decided.index,
		});
	}

	#callSuccessor(): void {
		const { successor } = this.authority;
		if (successor === undefined || this.#hasCalledSuccessor) return;
		if (this.#matchIndexOf(successor) < this.#local.log.lastIndex) return;
		this.#hasCalledSuccessor = true;
		this.#outbox.send(successor, { kind: 'timeout-now', term: this.#term });
	}

	#trackMembers(): void {
		const { self, log } = this.#local;
		const others = new Set(membersOf(log.membership));
		others.delete(self);
		for (const known of this.followers.keys()) {
			if (!others.delete(known)) this.followers.delete(known);
		}
		for (const added of others) this.followers.set(added, new Progress(log.lastIndex));
	}
}
