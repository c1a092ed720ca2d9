/** Fixed bounds of error messages. */
export const errorLimits = {
	/** Characters of the last error that is stored with an event or a job. */
	storedLength: 4_096,
} as const;
