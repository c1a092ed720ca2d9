/** Whether a result is not final yet: its fields have the values of `pattern`, as in `awaitOutcome.while`. */
export function isPending(result: unknown, pattern: Readonly<Record<string, unknown>>): boolean {
	if (typeof result !== 'object' || result === null) return false;
	return Object.entries(pattern).every(
		([field, value]) => (result as Record<string, unknown>)[field] === value,
	);
}
