import { codecOf, flag, list, struct, text, union, whole } from '../core/codec.ts';
import type { Formats } from '../core/core.ts';
import { type Entry, entries, snapshot, type Value, value } from '../log/entry.ts';
import type { SharedMessage } from '../log/log-member.ts';
import type { Snapshot } from '../log/protocol.ts';
import { readMessages } from '../log/reads.ts';
import { transferMessages } from '../log/snapshot-transfer.ts';
import type { Ballot, Vote } from './single-decree.ts';

export interface SlotVote extends Vote<Value> {
	readonly slot: number;
}

/** `decided` is the slot up to which the sender knows all values; `slot` is the first of several. */
export type BallotMessage = Readonly<
	| { kind: 'canvass'; decided: number }
	| { kind: 'support'; round: number }
	| { kind: 'prepare'; ballot: Ballot; decided: number }
	| { kind: 'promise'; ballot: Ballot; votes: readonly SlotVote[] }
	| { kind: 'accept'; ballot: Ballot; slot: number; values: readonly Value[] }
	| { kind: 'accepted'; ballot: Ballot; slot: number; count: number }
	| { kind: 'commit'; ballot: Ballot; decided: number }
	| { kind: 'heartbeat'; ballot: Ballot; beat: number; decided: number }
	| { kind: 'heartbeat-reply'; ballot: Ballot; beat: number; decided: number }
	| { kind: 'take-over'; ballot: Ballot; decided: number }
	// The only reply to a message of a lower ballot. It acknowledges nothing.
	| { kind: 'preempted'; ballot: Ballot }
	| { kind: 'catch-up'; decided: number }
	| { kind: 'chosen'; slot: number; entries: readonly Entry[]; hasMore: boolean }
	| { kind: 'offer'; snapshot: Snapshot }
>;

/** A message of Multi-Paxos. A runtime need not look inside. */
export type PaxosMessage = BallotMessage | SharedMessage;

/** A record of Multi-Paxos. `decided` says that the member's own votes up to `slot` are chosen. */
export type PaxosRecord = Readonly<
	| { kind: 'promise'; ballot: Ballot }
	| { kind: 'votes'; votes: readonly SlotVote[] }
	| { kind: 'decided'; slot: number }
	| { kind: 'chosen'; entries: readonly Entry[] }
	| { kind: 'snapshot'; snapshot: Snapshot }
>;

const ballot = struct<Ballot>({ round: whole, member: text });
const votes = list(struct<SlotVote>({ slot: whole, ballot, value }));

export const formats: Formats<PaxosMessage, PaxosRecord> = {
	messages: codecOf(
		union<PaxosMessage>({
			...readMessages,
			...transferMessages,
			canvass: { decided: whole },
			support: { round: whole },
			prepare: { ballot, decided: whole },
			promise: { ballot, votes },
			accept: { ballot, slot: whole, values: list(value) },
			accepted: { ballot, slot: whole, count: whole },
			commit: { ballot, decided: whole },
			heartbeat: { ballot, beat: whole, decided: whole },
			'heartbeat-reply': { ballot, beat: whole, decided: whole },
			'take-over': { ballot, decided: whole },
			preempted: { ballot },
			'catch-up': { decided: whole },
			chosen: { slot: whole, entries, hasMore: flag },
			offer: { snapshot },
		}),
	),
	records: codecOf(
		union<PaxosRecord>({
			promise: { ballot },
			votes: { votes },
			decided: { slot: whole },
			chosen: { entries },
			snapshot: { snapshot },
		}),
	),
};
