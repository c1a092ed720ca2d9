import type { Tuning } from '@flotilla/protocols';
import type { Host } from '../../host/host.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import type { Trust } from '../../transport/trust.ts';

/** The place of a process among the members. */
export interface MemberOptions extends Trust {
	readonly host: Host;
	/** Applies the log level of the process. By default, the host gets every record. */
	readonly telemetry?: Pick<Telemetry, 'log'> | undefined;
	/** The name of this member: 1 to 63 letters, digits, `-` or `_`. */
	readonly member: string;
	/** The `host:port` of every member, also of this one. The port serves only members. */
	readonly members: Readonly<Record<string, string>>;
	/** The local interface to listen on. Default: the host of the member's own address. */
	readonly listenHost?: string | undefined;
}

/** The start of one member of a replicated log. */
export interface ReplicaOptions {
	/** The name of the log, the same at all members. A network carries one log. */
	readonly group: string;
	/** Holds the identity, the log and the snapshots. The caller keeps other processes out. */
	readonly directory: string;
	/** Default: `raft`. A group keeps its protocol for all time. */
	readonly protocol?: 'raft' | 'paxos' | undefined;
	readonly state: ReplicatedState;
	/** Called when `leader`, `isWriter` or `term` of the status has changed. */
	readonly changed?: (() => void) | undefined;
	/** Ends the wait of a first start for the other members. */
	readonly signal?: AbortSignal | undefined;
	/** Whether all members start now, each on a copy. Those that resume first then prove nothing against the others. */
	readonly areAllCopies?: boolean | undefined;
	readonly tuning?: Partial<Tuning> | undefined;
	/** A snapshot follows so many entries or bytes. Default: 100,000 and 64 MiB. */
	readonly snapshotAfter?: { readonly entries: number; readonly bytes: number } | undefined;
}

/** A decided proposal that takes effect. */
export interface LogEntry {
	/** Grows with every entry, with gaps. */
	readonly index: number;
	readonly id: string;
	readonly data: Uint8Array;
}

/**
 * The state that a log replicates. It need not sync: after a crash the replica repeats all that
 * follows `appliedIndex`. If `apply` or `restore` fails, the process ends.
 */
export interface ReplicatedState {
	/** The index of the last entry in the state, or 0. Asked at the start and after `restore`. */
	appliedIndex(): number | Promise<number>;
	/** Applies entries in order, also this member's own. Never overlaps itself or `restore`. */
	apply(entries: readonly LogEntry[]): void | Promise<void>;
	/**
	 * Yields a consistent copy of the state, with its applied index. It has at least the entries that
	 * were applied before the call, and only decided ones. `apply` continues concurrently; `restore` waits.
	 */
	snapshot(): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
	/** Replaces the state atomically by a verified snapshot of any member, cut into other chunks. */
	restore(chunks: AsyncIterable<Uint8Array>): Promise<void>;
	/** Empties a state that outlives its process, before the member rejoins with a new log. */
	clear?(): Promise<void>;
}

/** A proposal on its way. */
export interface Proposed {
	/** The `base` for a proposal that builds on this one, which need not wait for the outcome. */
	readonly id: string;
	/**
	 * Resolves with the index once a majority has synced the entry; it does not wait for `apply`.
	 * Rejects with `FLOTILLA_UNAVAILABLE` or `FLOTILLA_BODY_TOO_LARGE`. The effect is `none` if the entry
	 * will never count. It is `unknown` if this member stopped leading: `apply` may still get the entry.
	 */
	readonly decided: Promise<number>;
}

/** The view of one member, which may be out of date. */
export interface ReplicaStatus {
	readonly member: string;
	readonly leader: string | undefined;
	readonly term: number;
	/** Whether this member leads, and has applied all entries of earlier leaders. */
	readonly isWriter: boolean;
	readonly decidedIndex: number;
	readonly appliedIndex: number;
	readonly members: readonly {
		readonly name: string;
		readonly address: string;
		readonly isVoter: boolean;
		/** The member has the log up to here. Only the leader knows it. */
		readonly index: number | undefined;
	}[];
}

/** One member of a replicated log. */
export interface Replica {
	readonly status: ReplicaStatus;
	/** The id of the last entry that `apply` has finished: the `base` of a change of that state. */
	readonly head: string;
	/** Proposes at most 4 MiB at the writer. The entry counts only directly behind `base`. */
	propose(data: Uint8Array, base: string): Proposed;
	/**
	 * Resolves, at any member, when the state has every entry that was decided before the call.
	 * Rejects with `FLOTILLA_UNAVAILABLE` after an election timeout without a majority.
	 */
	read(): Promise<void>;
	/** Takes a snapshot soon, which removes all entries decided so far from this member's disk. */
	compact(): void;
	/** Hands the leadership over, finishes the running `apply`, and closes the files. */
	close(): Promise<void>;
}
