/** The command or event that led to a change. */
export interface Cause {
	/** `orders@1/place` */
	readonly address: string;
	/** The `commandId` of the command, or the id of the event. */
	readonly id: string;
}
