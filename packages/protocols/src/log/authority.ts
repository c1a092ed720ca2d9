import type { Member } from '../core/core.ts';
import type { Sender } from '../core/outbox.ts';
import { limits } from '../limits.ts';
import type { Local } from './local.ts';
import { isMajority, reachedByMajority } from './membership.ts';
import type { ReadMessage } from './reads.ts';

/**
 * A leader's evidence that it still leads: numbered heartbeats and their replies. It confirms reads
 * (Ongaro's thesis, 6.4), notices a lost majority (6.2) and chooses a successor (3.10). It lives
 * for one term, and must see only replies to heartbeats of that term.
 */
export class Authority {
	readonly #local: Local;
	readonly #outbox: Sender<ReadMessage>;
	readonly #sinceMs: number;
	readonly #replies = new Map<Member, { readonly beat: number; readonly atMs: number }>();
	/** Each waits for a majority of replies to `beat`, the first heartbeat after its arrival. */
	readonly #reads: { from: Member; ids: readonly string[]; beat: number }[] = [];
	#readCount = 0;
	#beat = 0;
	#isBeatDue = true;
	#tickAtMs: number;
	#handOver: { readonly to: Member; readonly sinceMs: number } | undefined;

	constructor(local: Local, outbox: Sender<ReadMessage>) {
		this.#local = local;
		this.#outbox = outbox;
		this.#sinceMs = local.nowMs;
		this.#tickAtMs = local.nowMs + local.tuning.heartbeatMs;
	}

	get wakeAtMs(): number {
		return this.#tickAtMs;
	}

	/** Whether no majority has replied for an election timeout. */
	get isLost(): boolean {
		const { self, log } = this.#local;
		if (this.#local.isRecent(this.#sinceMs)) return false;
		return !isMajority(log.membership, new Set([self, ...this.#liveVoters()]));
	}

	/** The voter that is about to take over. */
	get successor(): Member | undefined {
		const handOver = this.#handOver;
		return handOver && this.#local.isRecent(handOver.sinceMs) ? handOver.to : undefined;
	}

	/** Chooses the live voter with the highest index as the successor, if there is one. */
	handOver(indexOf: (voter: Member) => number): void {
		const [to] = this.#liveVoters().sort((one, other) => indexOf(other) - indexOf(one));
		if (to !== undefined) this.#handOver = { to, sinceMs: this.#local.nowMs };
	}

	/** Returns whether a heartbeat interval has ended, and begins the next one. */
	tick(): boolean {
		const { nowMs, tuning } = this.#local;
		if (nowMs < this.#tickAtMs) return false;
		this.#tickAtMs = nowMs + tuning.heartbeatMs;
		this.#isBeatDue = true;
		return true;
	}

	/** Returns the number of a heartbeat that the leader must send now, if one is due. */
	nextBeat(): number | undefined {
		// Reads that arrive while earlier ones wait share the next heartbeat.
		if (!this.#isBeatDue && (this.#reads[0]?.beat ?? 0) <= this.#beat) return undefined;
		this.#isBeatDue = false;
		return ++this.#beat;
	}

	replied(from: Member, beat: number): void {
		if (beat > this.#beatOf(from)) this.#replies.set(from, { beat, atMs: this.#local.nowMs });
	}

	/** Drops reads beyond the limit. Their member rejects them at their deadline. */
	read(from: Member, ids: readonly string[]): void {
		if (this.#readCount >= limits.waitingReads) return;
		this.#readCount += ids.length;
		this.#reads.push({ from, ids, beat: this.#beat + 1 });
	}

	/** Responds to the confirmed reads. The leader must have decided all entries of earlier leaders. */
	resolveReads(): void {
		if (this.#reads.length === 0) return;
		const { membership, decided } = this.#local.log;
		const confirmed = reachedByMajority(membership, (voter) => this.#beatOf(voter));
		const count = this.#reads.findLastIndex(({ beat }) => beat <= confirmed) + 1;
		for (const { from, ids } of this.#reads.splice(0, count)) {
			this.#readCount -= ids.length;
			this.#outbox.send(from, { kind: 'read-at', ids, index: decided.index });
		}
	}

	#beatOf(member: Member): number {
		return member === this.#local.self ? Infinity : (this.#replies.get(member)?.beat ?? 0);
	}

	#liveVoters(): Member[] {
		return this.#local.log.membership.voters.filter((voter) =>
			this.#local.isRecent(this.#replies.get(voter)?.atMs ?? -Infinity),
		);
	}
}
