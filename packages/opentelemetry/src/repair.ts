// Telemetry may contain anything, but the output of an operation may not: one bad value would fail a whole page.

/** The fields of a result whose keys and values a sender chooses. */
const attributeFields: ReadonlySet<string> = new Set(['attributes', 'fields', 'labels']);

/** Replaces U+0000 and lone surrogates with U+FFFD. */
export function repairedText(text: string): string {
	return text.replaceAll('\0', '\ufffd').toWellFormed();
}

export function repairedKey(key: string): string {
	return key === '__proto__' ? '(__proto__)' : repairedText(key);
}

/** Copies the result of a query with all texts repaired. Earlier versions stored them as they arrived. */
export function repairedResult<Result>(result: Result): Result {
	return repaired(result) as Result;
}

function repaired(value: unknown): unknown {
	if (typeof value === 'string') return repairedText(value);
	if (typeof value !== 'object' || value === null) return value;
	if (Array.isArray(value)) return value.map(repaired);
	return Object.fromEntries(
		Object.entries(value).map(([key, inner]) => [
			key,
			attributeFields.has(key) ? repairedAttributes(inner) : repaired(inner),
		]),
	);
}

function repairedAttributes(attributes: object): object {
	// JSON has stored NaN and the infinities as null.
	return Object.fromEntries(
		Object.entries(attributes).map(([key, value]) => [repairedKey(key), repaired(value ?? 'null')]),
	);
}
