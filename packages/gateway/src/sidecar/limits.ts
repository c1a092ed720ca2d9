export const sidecarLimits = {
	/** The time in which a started server must become healthy. It may have to compile first. */
	startMs: 300_000,
	/** The time after which a start logs why its server is not healthy yet. */
	quietStartMs: 3_000,
	/** The time between two health checks of a started server, and the timeout of each. */
	checkMs: 5_000,
	/** The failed health checks in a row after which a server is killed and started again. */
	failedChecks: 6,
	/** The time between SIGTERM and SIGKILL. */
	stopMs: 5_000,
	/** The longest delay before a server starts again. */
	restartMaxMs: 10_000,
	/** The largest body that a server may send to its sidecar. */
	requestBytes: 16_777_216,
	/** A longer line of the server's output is cut. */
	lineLength: 4_096,
} as const;
