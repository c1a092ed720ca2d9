import type { Core, Effects, Formats, Input, Member } from '../core/core.ts';

/** A protocol that keeps one log on several members, of which a minority may crash. */
export interface LogProtocol<M, R> extends Formats<M, R> {
	readonly name: 'raft' | 'paxos';
	/** @throws {TypeError} The founders or the tuning are invalid. */
	create(options: LogOptions<R>): LogCore<M, R>;
}

/** The start or restart of a member. */
export interface LogOptions<R> {
	readonly self: Member;
	/** The first voters of the group, 1 to 7. The same for all time, also at members that join. */
	readonly founders: readonly Member[];
	/** All records of this member, which must be durable. Empty only at its very first start. */
	readonly records: readonly R[];
	readonly nowMs: number;
	/** Draws from 0 inclusive to 1 exclusive, for election timeouts. */
	readonly random: () => number;
	readonly tuning?: Partial<Tuning>;
}

/** Positive whole numbers. Safety depends on none of them. */
export interface Tuning {
	/** A member campaigns after one to two times this long without a leader. Default: 500. */
	readonly electionMs: number;
	/** The time between heartbeats, at most half of `electionMs`. Default: 50. */
	readonly heartbeatMs: number;
	/** Entries or snapshot bytes in one message; a larger entry travels alone. Default: 1 MiB. */
	readonly messageBytes: number;
	/** The leader stops sending entries when so much is not acknowledged. Default: 8 MiB. */
	readonly inFlightBytes: number;
	/** The leader rejects proposals while this much is undecided. Default: 32 MiB. */
	readonly undecidedBytes: number;
	/** Entries that stay in memory behind a snapshot, for members that lag. Default: 8 MiB. */
	readonly keptBytes: number;
}

/** One member of a replicated log. */
export interface LogCore<M, R> extends Core<LogInput<M>, LogEffects<M, R>> {
	inspect(): Status;
}

/** Every `id` is not empty, and unique in the group, also over restarts. */
export type LogInput<M> =
	| Input<M>
	/** Ends in `decided` or `rejected`, or in silence if the leader falls: then propose it again. */
	| Proposal
	/** Begins a linearizable read, at any member. Ends in `readable` or `rejected`. */
	| { readonly kind: 'read'; readonly id: string }
	| Change
	/** Makes a leader pass its role to another voter. It gives up after `electionMs`. */
	| { readonly kind: 'hand-over' }
	/**
	 * A snapshot is durable: of a position that this core has decided, or from `piecesToStore`. Keep
	 * older snapshots until the records of the next drain are durable; then only `Status.snapshot`.
	 */
	| { readonly kind: 'snapshot'; readonly snapshot: Snapshot }
	/** The response to one of `piecesToLoad`. */
	| { readonly kind: 'loaded'; readonly request: PieceRequest; readonly bytes: Uint8Array }
	/** The response to one of `piecesToStore`. */
	| { readonly kind: 'stored' };

/** A change of the replicated state. It takes effect at most once, however often it is proposed. */
export interface Proposal {
	readonly kind: 'propose';
	readonly id: string;
	/**
	 * The id of the proposal that this one was made on; empty for the initial state. That one need
	 * not be decided yet. Every member ignores this proposal behind any other.
	 */
	readonly base: string;
	/** At most 4 MiB. */
	readonly data: Uint8Array;
}

/**
 * Adds a learner, which the leader makes a voter once it has caught up, or removes a member. Ends
 * like a proposal.
 */
export interface Change {
	readonly kind: 'add' | 'remove';
	readonly id: string;
	readonly member: Member;
}

/** The members of a group. Learners get the log, and count for no majority. */
export interface Membership {
	readonly voters: readonly Member[];
	readonly learners: readonly Member[];
}

/** A place in the decided log, with all that a core must know about the entries up to it. */
export interface Position {
	/** The first entry has index 1. */
	readonly index: number;
	readonly term: number;
	/** The id of the last proposal that took effect: the `base` for the next one. */
	readonly head: string;
	readonly membership: Membership;
}

/** An entry that is durable on a majority. */
export interface Decided {
	readonly position: Position;
	/** The id of the proposal or change; empty for the protocol's own entries. */
	readonly id: string;
	/** The data to apply; `undefined` unless the entry is a proposal directly behind its base. */
	readonly data: Uint8Array | undefined;
}

/** Describes the state at a position. The runtime keeps the bytes. */
export interface Snapshot {
	readonly position: Position;
	readonly sizeBytes: number;
	/** A hash of the bytes, and their name. Snapshots of one position may differ between members. */
	readonly digest: string;
}

/** A range of a snapshot that another member has asked for. */
export interface PieceRequest {
	readonly to: Member;
	readonly digest: string;
	readonly offset: number;
	readonly sizeBytes: number;
}

/** A range of a snapshot of another member. Pieces come in order; offset 0 starts over. */
export interface Piece {
	readonly snapshot: Snapshot;
	readonly offset: number;
	readonly bytes: Uint8Array;
}

/** An input that had no effect, and never will. An earlier input with its id still may. */
export interface Rejection {
	readonly id: string;
	/** Try `Status.leader` after `not-leader`; try later after `busy` and `no-quorum`. */
	readonly reason: 'not-leader' | 'busy' | 'no-quorum' | 'too-large' | 'invalid-change';
}

/** The effects of a replicated log. Carry out `restore`, `decided` and `readable` in this order. */
export interface LogEffects<M, R> extends Effects<M, R> {
	/** Replace the state by this snapshot, unless the state is newer. */
	readonly restore: Snapshot | undefined;
	/** In order, without gaps. A restart repeats those behind the snapshot: skip applied ones. */
	readonly decided: readonly Decided[];
	/** Serve each read once the entry `index` is applied. */
	readonly readable: readonly { readonly id: string; readonly index: number }[];
	readonly rejected: readonly Rejection[];
	/** Read each range and respond with `loaded`. No response is needed if the snapshot is gone. */
	readonly piecesToLoad: readonly PieceRequest[];
	/**
	 * Write each piece and respond with `stored`. If it completes a snapshot with the right digest, sync
	 * and respond with `snapshot` first.
	 */
	readonly piecesToStore: readonly Piece[];
}

/** The view of one member, which may be out of date. */
export interface Status {
	readonly role: 'follower' | 'pre-candidate' | 'candidate' | 'leader';
	/** Raft's term, or the round of Paxos's ballot. */
	readonly term: number;
	readonly leader: Member | undefined;
	/** Whether this member leads and has decided all entries of earlier leaders. */
	readonly isWriter: boolean;
	readonly decided: Position;
	readonly snapshot: Snapshot | undefined;
	/** Whether another member is fetching the snapshot. A new one would make it begin again. */
	readonly isSendingSnapshot: boolean;
	/** At a leader, the index up to which each other member is known to have the log. */
	readonly followers: readonly { readonly member: Member; readonly index: number }[];
}
