/** Connects the call of a job with the instance that has claimed the job, in this process or another one. */
export interface JobLink {
	/** The last progress of an earlier attempt, as JSON. */
	readonly lastProgress: string | undefined;
	/** Takes the reports of the call. All come before its response. */
	readonly report: (report: JobReport) => void;
}

export interface JobReport {
	/** The progress of the handler, as JSON. */
	readonly progress?: string | undefined;
	/** Whether the command is a saga that has begun, and has not ended. */
	readonly isSagaRunning?: boolean | undefined;
}
