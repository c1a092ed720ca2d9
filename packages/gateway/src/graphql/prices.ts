/** The cost of each part of a GraphQL request. One unit is at most about a microsecond of work, or 100 bytes of memory. */
export const prices = {
	/** A field or an item: in the response, in an input, or in the result of a call. */
	value: 1,
	character: 0.01,
	/** A field of an operation, which is admitted and called on its own. */
	operation: 200,
	/** A link, even if it shares its call with others. */
	link: 5,
	/** A call for one link, or for a batch of links. */
	linkCall: 25,
	error: 50,
	/** The next four apply only to a document that is not kept from an earlier request. */
	token: 5,
	selection: 10,
	repeatPerToken: 0.5,
	branchPerToken: 0.1,
} as const;

/** The bytes that a response in progress is charged for each unit of its cost. */
export const bytesPerUnit: number = 1 / prices.character;

/** The cost of a JSON value. Stops counting beyond `max`: a value may contain the same large part many times. */
export function costOfValue(value: unknown, max: number): number {
	if (typeof value === 'string') return prices.value + value.length * prices.character;
	let cost: number = prices.value;
	if (typeof value !== 'object' || value === null) return cost;
	if (Array.isArray(value)) {
		for (let index = 0; index < value.length && cost <= max; index++) {
			cost += costOfValue(value[index], max - cost);
		}
		return cost;
	}
	for (const key in value) {
		if (cost > max) break;
		cost += key.length * prices.character;
		cost += costOfValue((value as Readonly<Record<string, unknown>>)[key], max - cost);
	}
	return cost;
}
