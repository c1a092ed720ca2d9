/** The stacks that a process has read, with and without the directories of this machine. */
const shortened = new WeakMap<object, { readonly short: string; readonly full: string }>();

export function rememberFullStack(error: object, short: string, full: string): void {
	shortened.set(error, { short, full });
}

/** Returns the stack of an error with absolute paths; empty if it has none. A getter of the error may throw. */
export function fullStackOf(error: unknown): string {
	const { stack } = (error ?? {}) as { readonly stack?: unknown };
	if (typeof stack !== 'string') return '';
	const known = shortened.get(error as object);
	// Code may have added to the stack.
	return known === undefined ? stack : stack.replace(known.short, () => known.full);
}
