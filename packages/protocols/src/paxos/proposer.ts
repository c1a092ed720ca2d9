import type { Member, Of } from '../core/core.ts';
import type { Outbox } from '../core/outbox.ts';
import { Authority } from '../log/authority.ts';
import { batchOf, bytesOf, type Value } from '../log/entry.ts';
import type { Local } from '../log/local.ts';
import type { Leadership, Parts } from '../log/log-member.ts';
import { isMajority, membersOf } from '../log/membership.ts';
import type { Ledger } from './ledger.ts';
import type { BallotMessage, PaxosMessage, PaxosRecord, SlotVote } from './messages.ts';
import type { Ballot, Vote } from './single-decree.ts';

interface OpenSlot extends SlotVote {
	readonly acceptors: Set<Member>;
}

/** The leader of Multi-Paxos during one ballot and one membership: it runs phase 2. */
export class Proposer implements Leadership {
	readonly authority: Authority;
	readonly followers: Map<Member, { matchIndex: number; mayRepeat: boolean }> = new Map();
	isChanging = false;
	readonly #local: Local;
	readonly #outbox: Outbox<PaxosMessage, PaxosRecord>;
	readonly #ledger: Ledger;
	readonly #ballot: Ballot;
	/** The slots directly behind the log. The first `#sentCount` of them are in flight. */
	readonly #open: OpenSlot[] = [];
	#openBytes = 0;
	#sentCount = 0;
	#sentBytes = 0;
	#firstOwnSlot = Infinity;
	#announcedSlot = 0;
	#oldestAtTick: OpenSlot | undefined;
	#hasCalledSuccessor = false;

	constructor({ local, outbox }: Parts<BallotMessage, PaxosRecord>, ledger: Ledger) {
		this.#local = local;
		this.#outbox = outbox;
		this.#ledger = ledger;
		this.#ballot = ledger.promised;
		this.authority = new Authority(local, outbox);
		for (const member of membersOf(local.log.membership)) {
			if (member !== local.self) this.followers.set(member, { matchIndex: 0, mayRepeat: false });
		}
	}

	get isEstablished(): boolean {
		return this.#local.log.lastIndex >= this.#firstOwnSlot;
	}

	get isFull(): boolean {
		return this.isChanging || this.#openBytes >= this.#local.tuning.undecidedBytes;
	}

	/** Whether a change of membership is chosen, which ends the ballot. */
	get isFinished(): boolean {
		return this.isChanging && this.#open.length === 0;
	}

	/** Proposes the highest vote of each slot again, and no-ops for the gaps and the slot behind. */
	recover(votes: ReadonlyMap<number, Vote<Value>>): void {
		const { lastIndex } = this.#local.log;
		const ownSlot = votes.keys().reduce((last, slot) => Math.max(last, slot), lastIndex) + 1;
		for (let slot = lastIndex + 1; slot <= ownSlot && !this.isChanging; slot++) {
			this.append(votes.get(slot)?.value ?? { kind: 'no-op' });
		}
		this.#firstOwnSlot = ownSlot;
	}

	append(value: Value): void {
		const slot = this.#local.log.lastIndex + this.#open.length + 1;
		this.#open.push({ slot, ballot: this.#ballot, value, acceptors: new Set() });
		this.#openBytes += bytesOf({ value });
		this.isChanging ||= value.kind === 'membership';
	}

	accepted(from: Member, { slot, count }: Of<BallotMessage, 'accepted'>): void {
		const { lastIndex, membership } = this.#local.log;
		const start = slot - lastIndex - 1;
		for (let at = Math.max(0, start); at < start + count; at++) this.#open[at]?.acceptors.add(from);
		const waiting = this.#open.findIndex(({ acceptors }) => !isMajority(membership, acceptors));
		const chosen = this.#open.splice(0, waiting === -1 ? this.#open.length : waiting);
		for (const open of chosen) {
			this.#openBytes -= bytesOf(open);
			this.#sentBytes -= bytesOf(open);
			this.#sentCount--;
		}
		this.#ledger.commit(this.#ballot, lastIndex + chosen.length);
	}

	replied(from: Member, { beat, decided }: Of<BallotMessage, 'heartbeat-reply'>): void {
		const follower = this.followers.get(from);
		if (follower === undefined) return;
		this.authority.replied(from, beat);
		follower.matchIndex = decided;
		if (!follower.mayRepeat) return;
		follower.mayRepeat = false;
		const sent = this.#open.slice(0, this.#sentCount);
		const start = sent.findIndex(({ acceptors }) => !acceptors.has(from));
		if (start !== -1) this.#send([from], sent.slice(start));
	}

	tick(): void {
		const [oldest] = this.#open;
		const isStalled = oldest !== undefined && oldest === this.#oldestAtTick;
		for (const follower of this.followers.values()) follower.mayRepeat = isStalled;
		this.#oldestAtTick = isStalled ? undefined : oldest;
		this.#hasCalledSuccessor = false;
	}

	flush(): void {
		const ballot = this.#ballot;
		const decided = this.#local.log.lastIndex;
		const beat = this.authority.nextBeat();
		const hasNews = decided > this.#announcedSlot;
		this.#announcedSlot = decided;
		for (const to of this.followers.keys()) {
			if (beat !== undefined) this.#outbox.send(to, { kind: 'heartbeat', ballot, beat, decided });
			else if (hasNews) this.#outbox.send(to, { kind: 'commit', ballot, decided });
		}
		this.#propose();
		const { successor } = this.authority;
		if (successor === undefined || this.#hasCalledSuccessor || this.#open.length > 0) return;
		this.#hasCalledSuccessor = true;
		this.#outbox.send(successor, { kind: 'take-over', ballot, decided });
	}

	/** Phase 2a, for as many slots as may be in flight. */
	#propose(): void {
		const { self, tuning, log } = this.#local;
		const ballot = this.#ballot;
		const slot = log.lastIndex + this.#sentCount + 1;
		const votes: SlotVote[] = [];
		while (this.#sentCount < this.#open.length && this.#sentBytes < tuning.inFlightBytes) {
			const { value } = this.#open[this.#sentCount] as OpenSlot;
			// An open slot could still go to the change of an earlier leader, which this one would undo.
			if (value.kind === 'membership' && this.#sentCount > 0) break;
			votes.push({ slot: slot + votes.length, ballot, value });
			this.#sentCount++;
			this.#sentBytes += bytesOf({ value });
		}
		if (votes.length === 0) return;
		this.#ledger.accept(votes);
		this.#outbox.sendAfterSync(self, { kind: 'accepted', ballot, slot, count: votes.length });
		this.#send([...this.followers.keys()], votes);
	}

	#send(members: readonly Member[], votes: readonly SlotVote[]): void {
		const bytesMax = this.#local.tuning.messageBytes;
		for (let start = 0; start < votes.length;) {
			const { ballot, slot } = votes[start] as SlotVote;
			const values = batchOf(votes, { start, bytesMax }).map(({ value }) => value);
			for (const to of members) this.#outbox.send(to, { kind: 'accept', ballot, slot, values });
			start += values.length;
		}
	}
}
