/** The exit codes of all commands, as documented in docs/reference/commands.md. */
export const exitCodes = {
	/** The command succeeded and found nothing wrong. */
	ok: 0,
	/** The command found something wrong. */
	found: 1,
	/** The request names something that does not exist, or could not be carried out. */
	unusable: 2,
	/** Stopped by Ctrl-C. */
	interrupted: 130,
	/** The reader of standard output has gone, so the result is unknown. A shell reports SIGPIPE so. */
	brokenPipe: 141,
} as const;
