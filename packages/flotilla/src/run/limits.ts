/** Fixed bounds of starting and operating a process. */
export const runLimits = {
	/** How long a process that is asked to stop during its start may continue to start. */
	startAbortMs: 5_000,
	/** How long the result of a health check serves readiness probes, which anybody can send. */
	healthCacheMs: 1_000,
	/** How long a health check waits for a primary whose standby works, or the other way round. */
	healthWithStandbyMs: 1_000,
	/** Free bytes on the disk of an embedded database, below which its process is not ready. */
	diskFreeBytes: 1_048_576,
	/** Characters of a request body on the operations port. */
	operationsBodyLength: 65_536,
	/** The same for an import with the token: enough for the longest event, encrypted. */
	adminBodyLength: 8_388_608,
	/** Databases on servers whose migrations `flotilla migrate` commits together. Each holds a connection until then. */
	migratedTogether: 32,
	/** How long a start retries a rejected migration, while another process may still add the shared tables that it needs. */
	sharedTablesWaitMs: 30_000,
	/** Interval at which a process reads the files of its tokens and certificates. */
	secretPollIntervalMs: 1_000,
} as const;
