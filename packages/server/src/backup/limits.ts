/** Fixed bounds of backups. */
export const backupLimits = {
	/** Characters of the rows in one record of a snapshot; a larger row has its own. */
	batchLength: 65_536,
	/** Rows that are fetched from a server at once. */
	fetchRows: 500,
	/** Size of one record of a snapshot, and so of the largest row. */
	recordBytes: 134_217_728,
	/** How long a backup looks for a moment at which all databases agree. */
	momentWaitMs: 60_000,
	/** Services that a restore migrates at once on a server. Each holds a connection, and locks on all that it creates. */
	migratedTogether: 8,
	/** How long the members of a stopped group may take to apply their logs. */
	catchUpMs: 600_000,
} as const;
