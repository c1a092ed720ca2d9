/** Code often keeps only the beginning of a random id. A shorter one would match by chance. */
const PREFIX_LENGTH = 8;

/** Returns the beginnings, in lower case, of the ids that code usually makes of a random value. */
export function drawnTexts(value: unknown): readonly string[] {
	return spellingsOf(value)
		.filter(({ length }) => length >= PREFIX_LENGTH)
		.map((text) => text.slice(0, PREFIX_LENGTH).toLowerCase());
}

function spellingsOf(value: unknown): readonly string[] {
	// A UUID of version 7 begins with the time, which other ids share.
	if (typeof value === 'string') return [value[14] === '7' ? value.slice(-12) : value];
	if (typeof value === 'number') return [value.toString(36).slice(2)];
	if (!(value instanceof Uint8Array)) return [];
	const bytes = Buffer.from(value.subarray(0, PREFIX_LENGTH));
	return [bytes.toString('hex'), bytes.toString('base64url')];
}
