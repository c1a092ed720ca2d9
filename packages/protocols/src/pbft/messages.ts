import {
	atMost,
	bytes,
	type Codec,
	codecOf,
	flag,
	list,
	struct,
	text,
	union,
	whole,
} from '../core/codec.ts';
import type { Formats, Member } from '../core/core.ts';
import { limits } from '../limits.ts';

export type Request = Readonly<{
	client: Member;
	number: number;
	operation: Uint8Array;
	signature: Uint8Array;
}>;
export type Batch = readonly Request[];
export type Signature = Readonly<{ member: Member; signature: Uint8Array }>;

/** Proves by 2f + 1 signatures that no other batch can have this place in this view. */
export type Prepared = Readonly<{
	view: number;
	sequence: number;
	batch: Batch;
	signatures: readonly Signature[];
}>;

/** Proves the state behind a sequence number by 2f + 1 signatures; that behind 0 needs none. */
export type Stable = Readonly<{
	sequence: number;
	digest: string;
	signatures: readonly Signature[];
}>;

/** A member has left all views below `view`, and had prepared these batches. */
export type ViewChange = Signature &
	Readonly<{ view: number; stable: Stable; prepared: readonly Prepared[] }>;

/** The 2f + 1 view changes that the primary of `view` has chosen and signed. */
export type NewView = Readonly<{
	view: number;
	changes: readonly ViewChange[];
	signature: Uint8Array;
}>;

export type Reply = Readonly<{ client: Member; number: number; result: Uint8Array }>;

/** A message of PBFT. A runtime need not look inside. */
export type PbftMessage = Readonly<
	| ({ kind: 'request' } & Request)
	// The signature is that of the primary's prepare.
	| { kind: 'pre-prepare'; view: number; sequence: number; batch: Batch; signature: Uint8Array }
	| { kind: 'prepare'; view: number; sequence: number; digest: string; signature: Uint8Array }
	| { kind: 'commit'; view: number; sequence: number; digest: string }
	| ({ kind: 'reply' } & Reply)
	| { kind: 'checkpoint'; sequence: number; digest: string; signature: Uint8Array }
	| ({ kind: 'view-change' } & ViewChange)
	| ({ kind: 'new-view' } & NewView)
	// Asks for all that the sender lacks. Up to `committed` it needs no messages of this view.
	| {
			kind: 'status';
			view: number;
			isActive: boolean;
			stable: number;
			committed: number;
			executed: number;
	  }
	| { kind: 'executed'; sequence: number; batch: Batch }
	// `state` is empty for a member that lacks only the proof.
	| { kind: 'stable'; stable: Stable; state: Uint8Array }
>;

/** A record of PBFT. `accepted` belongs to the view of the records before it. */
export type PbftRecord = Readonly<
	| { kind: 'view-change'; view: number }
	| ({ kind: 'new-view' } & NewView)
	| { kind: 'accepted'; sequence: number; batch: Batch }
	| ({ kind: 'prepared' } & Prepared)
	| { kind: 'executed'; batch: Batch }
	| { kind: 'stable'; stable: Stable; state: Uint8Array }
>;

/** The things that parties sign. The kind is signed too, so no signature serves another purpose. */
export type Statement = Readonly<
	| ({ kind: 'request' } & Omit<Request, 'signature'>)
	| { kind: 'prepare'; view: number; sequence: number; digest: string }
	| { kind: 'checkpoint'; sequence: number; digest: string }
	| ({ kind: 'view-change' } & Omit<ViewChange, keyof Signature>)
	| ({ kind: 'new-view' } & Omit<NewView, 'signature'>)
>;

/** The content of a checkpoint. Without the last replies, a request could run twice. */
export type State = Readonly<{ machine: Uint8Array; replies: readonly Reply[] }>;

// A member keeps the votes of a liar too, and an item of four bytes takes hundreds in memory.
const membersMax = 7;
const signature = atMost(limits.signatureBytes, bytes);
const digest = atMost(limits.digestBytes, text);
const place = { view: whole, sequence: whole };
const call = { client: text, number: whole, operation: bytes };
const reply = { client: text, number: whole, result: bytes };
const batch = atMost(limits.pbftTuning, list(struct<Request>({ ...call, signature })));
const signatures = atMost(membersMax, list(struct<Signature>({ member: text, signature })));
const prepared = { ...place, batch, signatures };
const stable = struct<Stable>({ sequence: whole, digest, signatures });
const proofs = atMost(2 * limits.pbftTuning, list(struct<Prepared>(prepared)));
const change = { view: whole, stable, prepared: proofs };
const signedChange = { ...change, member: text, signature };
const newView = {
	view: whole,
	changes: atMost(membersMax, list(struct<ViewChange>(signedChange))),
};

export const batches: Codec<Batch> = codecOf(batch);

export const states: Codec<State> = codecOf(
	struct<State>({ machine: bytes, replies: list(struct<Reply>(reply)) }),
);

export const statements: Codec<Statement> = codecOf(
	union<Statement>({
		request: call,
		prepare: { ...place, digest },
		checkpoint: { sequence: whole, digest },
		'view-change': change,
		'new-view': newView,
	}),
);

export const formats: Formats<PbftMessage, PbftRecord> = {
	messages: codecOf(
		union<PbftMessage>({
			request: { ...call, signature },
			'pre-prepare': { ...place, batch, signature },
			prepare: { ...place, digest, signature },
			commit: { ...place, digest },
			reply,
			checkpoint: { sequence: whole, digest, signature },
			'view-change': signedChange,
			'new-view': { ...newView, signature },
			status: { view: whole, isActive: flag, stable: whole, committed: whole, executed: whole },
			executed: { sequence: whole, batch },
			stable: { stable, state: bytes },
		}),
	),
	records: codecOf(
		union<PbftRecord>({
			'view-change': { view: whole },
			'new-view': { ...newView, signature },
			accepted: { sequence: whole, batch },
			prepared,
			executed: { batch },
			stable: { stable, state: bytes },
		}),
	),
};
