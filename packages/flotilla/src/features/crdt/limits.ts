/** Fixed bounds of CRDTs. */
export const crdtLimits = {
	/** Characters of the name of a CRDT. */
	nameLength: 255,
	/** Bytes of a CRDT with its metadata; of each key, if it is a map. A write that grows it further is rejected. */
	valueBytes: 65_536,
	/** Bytes of all CRDTs of a service, in 256 equal shards. A write that grows a full shard is rejected. */
	serviceBytes: 67_108_864,
	/** Interval at which the instances of a service compare digests of their CRDTs. */
	syncIntervalMs: 10_000,
	/** Interval at which a process without a transport renews the lease of its CRDTs on a database server. Three missed renewals end it. */
	soleRenewalIntervalMs: 2_000,
	/** How long a starting instance waits for the CRDTs of the others. */
	initialSyncTimeoutMs: 2_000,
	/** Bytes of CRDTs after which a response to digests ends. The rest follows in further responses. */
	syncBatchBytes: 1_048_576,
	/** Characters by which the file of CRDTs grows before it is compacted, if it has also doubled. */
	compactionLength: 1_048_576,
} as const;
