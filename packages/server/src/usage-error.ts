/** A mistake in the typed command. The message says how to correct it, and no stack is printed. */
export class UsageError extends Error {
	constructor(message: string) {
		super(message);
		this.name = 'UsageError';
	}
}
