import { codecOf, flag, text, union, whole } from '../core/codec.ts';
import type { Formats, Member } from '../core/core.ts';
import { type Entry, entries, snapshot } from '../log/entry.ts';
import type { SharedMessage } from '../log/log-member.ts';
import type { Snapshot } from '../log/protocol.ts';
import { readMessages } from '../log/reads.ts';
import { transferMessages } from '../log/snapshot-transfer.ts';

/** Each carries the term of its sender, except `pre-vote`, which repeats that of the request. */
export type TermMessage = Readonly<
	| { kind: 'request-pre-vote'; term: number; lastIndex: number; lastTerm: number }
	| { kind: 'pre-vote'; term: number }
	| { kind: 'request-vote'; term: number; lastIndex: number; lastTerm: number; isHandOver: boolean }
	| { kind: 'vote'; term: number }
	| {
			kind: 'append';
			term: number;
			prevIndex: number;
			prevTerm: number;
			entries: readonly Entry[];
			commit: number;
	  }
	// The sender's durable log equals the leader's up to `index`.
	| { kind: 'appended'; term: number; index: number }
	// The logs differ at `prevIndex`, and cannot match behind `hintIndex`.
	| { kind: 'rejected'; term: number; prevIndex: number; hintIndex: number; hintTerm: number }
	| { kind: 'commit'; term: number; commit: number }
	| { kind: 'heartbeat'; term: number; beat: number; commit: number }
	| { kind: 'heartbeat-reply'; term: number; beat: number }
	| { kind: 'offer'; term: number; snapshot: Snapshot }
	| { kind: 'timeout-now'; term: number }
	// The only reply to a message of an older term. It acknowledges nothing.
	| { kind: 'newer-term'; term: number }
>;

/** A message of Raft. A runtime need not look inside. */
export type RaftMessage = TermMessage | SharedMessage;

/** A record of Raft. `entries` replaces all behind `prevIndex`; `votedFor` is empty for no vote. */
export type RaftRecord = Readonly<
	| { kind: 'term'; term: number; votedFor: Member }
	| { kind: 'entries'; prevIndex: number; entries: readonly Entry[] }
	| { kind: 'snapshot'; snapshot: Snapshot }
>;

export const formats: Formats<RaftMessage, RaftRecord> = {
	messages: codecOf(
		union<RaftMessage>({
			...readMessages,
			...transferMessages,
			'request-pre-vote': { term: whole, lastIndex: whole, lastTerm: whole },
			'pre-vote': { term: whole },
			'request-vote': { term: whole, lastIndex: whole, lastTerm: whole, isHandOver: flag },
			vote: { term: whole },
			append: { term: whole, prevIndex: whole, prevTerm: whole, entries, commit: whole },
			appended: { term: whole, index: whole },
			rejected: { term: whole, prevIndex: whole, hintIndex: whole, hintTerm: whole },
			commit: { term: whole, commit: whole },
			heartbeat: { term: whole, beat: whole, commit: whole },
			'heartbeat-reply': { term: whole, beat: whole },
			offer: { term: whole, snapshot },
			'timeout-now': { term: whole },
			'newer-term': { term: whole },
		}),
	),
	records: codecOf(
		union<RaftRecord>({
			term: { term: whole, votedFor: text },
			entries: { prevIndex: whole, entries },
			snapshot: { snapshot },
		}),
	),
};
