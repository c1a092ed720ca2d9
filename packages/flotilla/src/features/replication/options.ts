/** The place of a process in a group that replicates its databases. */
export interface ReplicatedOptions {
	/** The name of this member: 1 to 63 letters, digits, `-` or `_`. Its data directory keeps it. */
	readonly member: string;
	/**
	 * The `host:port` of each of the 3, 5 or 7 members, the same at all; or as text, `a=host:port,b=…`. These ports
	 * serve only members, with the token or the certificates of the transport.
	 */
	readonly members: Readonly<Record<string, string>> | string;
	/** Default: `raft`. A group can never change its protocol. */
	readonly protocol?: 'raft' | 'paxos' | undefined;
	/**
	 * A snapshot replaces the log after so many entries, or as many KiB: 1 to 100,000. By default, after 100,000
	 * entries or 64 MiB. Simulations and tests use few.
	 */
	readonly snapshotAfterEntries?: number | undefined;
}

/** Checked options. */
export interface MemberOptions extends ReplicatedOptions {
	readonly members: Readonly<Record<string, string>>;
	readonly protocol: 'raft' | 'paxos';
}
