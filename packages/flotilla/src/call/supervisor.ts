/** The caller of stored work that may run for long, in this process or another one. It takes heartbeats, and has its own retries. */
export interface Supervisor {
	/** The last progress of an earlier attempt, as JSON. */
	readonly lastProgress: string | undefined;
	/** Takes the reports of the call. All come before its response. */
	readonly report: (report: CallReport) => void;
}

export interface CallReport {
	/** The progress of the handler, as JSON. */
	readonly progress?: string | undefined;
	/** Whether the command has been delegated to stored work that has not ended. */
	readonly isDelegated?: boolean | undefined;
}
