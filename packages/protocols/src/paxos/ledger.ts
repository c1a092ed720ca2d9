import type { Outbox } from '../core/outbox.ts';
import { bytesOf, type Entry } from '../log/entry.ts';
import type { Log } from '../log/log.ts';
import type { Snapshot } from '../log/protocol.ts';
import type { PaxosMessage, PaxosRecord, SlotVote } from './messages.ts';
import { type Ballot, compare } from './single-decree.ts';

/**
 * The durable state of a member: one promise for all slots, the chosen values in the log, and the
 * votes for slots behind it, which may have gaps. Every change is a record.
 */
export class Ledger {
	readonly #log: Log;
	readonly #outbox: Outbox<PaxosMessage, PaxosRecord>;
	readonly #votes = new Map<number, SlotVote>();
	#votesBytes = 0;
	#promised: Ballot = { round: 0, member: '' };
	#hasUnrecordedDecisions = false;

	constructor(log: Log, outbox: Outbox<PaxosMessage, PaxosRecord>) {
		this.#log = log;
		this.#outbox = outbox;
	}

	get promised(): Ballot {
		return this.#promised;
	}

	get votesBytes(): number {
		return this.#votesBytes;
	}

	votesAfter(last: number): readonly SlotVote[] {
		return [...this.#votes.values()].filter(({ slot }) => slot > last);
	}

	promise(ballot: Ballot): void {
		this.#write({ kind: 'promise', ballot });
	}

	accept(offered: readonly SlotVote[]): void {
		const votes = offered.filter(
			({ slot, ballot }) => slot > this.#log.lastIndex && !this.#hasVote(slot, ballot),
		);
		if (votes.length > 0) this.#write({ kind: 'votes', votes });
	}

	/** Decides the votes of `ballot` up to `last`. A vote of another ballot may have lost. */
	commit(ballot: Ballot, last: number): void {
		let slot = this.#log.lastIndex;
		while (slot < last && this.#hasVote(slot + 1, ballot)) slot++;
		// A decision can be learned again, so its record waits for one that needs a sync anyway.
		this.#hasUnrecordedDecisions ||= slot > this.#log.lastIndex;
		this.apply({ kind: 'decided', slot });
	}

	/** Appends entries that another member knows to be chosen. */
	learn(entries: readonly Entry[]): void {
		this.#write({ kind: 'chosen', entries });
	}

	startOver(snapshot: Snapshot): void {
		const { index } = snapshot.position;
		for (const slot of this.#votes.keys()) if (slot <= index) this.#forget(slot);
		this.#outbox.startOver([
			{ kind: 'snapshot', snapshot },
			{ kind: 'promise', ballot: this.#promised },
			{ kind: 'chosen', entries: this.#log.after(index) },
			{ kind: 'votes', votes: this.votesAfter(index) },
		]);
	}

	/** Changes the state in memory, for a new record or after a restart. */
	apply(record: PaxosRecord): void {
		if (record.kind === 'promise') this.#promised = record.ballot;
		else if (record.kind === 'snapshot') this.#log.adopt(record.snapshot);
		else if (record.kind === 'votes') for (const vote of record.votes) this.#keep(vote);
		else if (record.kind === 'chosen') for (const entry of record.entries) this.#decide(entry);
		else {
			while (this.#log.lastIndex < record.slot) {
				const { ballot, value } = this.#votes.get(this.#log.lastIndex + 1) as SlotVote;
				this.#decide({ term: ballot.round, value });
			}
		}
	}

	#write(record: PaxosRecord): void {
		if (this.#hasUnrecordedDecisions) {
			this.#outbox.write({ kind: 'decided', slot: this.#log.lastIndex });
			this.#hasUnrecordedDecisions = false;
		}
		this.#outbox.write(record);
		this.apply(record);
	}

	#hasVote(slot: number, ballot: Ballot): boolean {
		const vote = this.#votes.get(slot);
		return vote !== undefined && compare(vote.ballot, ballot) === 0;
	}

	#decide(entry: Entry): void {
		this.#log.replaceAfter(this.#log.lastIndex, [entry]);
		this.#log.decideUpTo(this.#log.lastIndex);
		this.#forget(this.#log.lastIndex);
	}

	#keep(vote: SlotVote): void {
		this.#forget(vote.slot);
		this.#votes.set(vote.slot, vote);
		this.#votesBytes += bytesOf(vote);
	}

	#forget(slot: number): void {
		const vote = this.#votes.get(slot);
		if (vote !== undefined) this.#votesBytes -= bytesOf(vote);
		this.#votes.delete(slot);
	}
}
