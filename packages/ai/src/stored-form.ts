// A journal holds only JSON that every database can store. The values of the SDK also have dates, bytes and URLs, and the text
// of a model may have U+0000 or half of a character. Each of these becomes a tagged object.

const tag = '~ai';

const readers: Readonly<Record<string, (value: never) => unknown>> = {
	date: (value: number | null) => new Date(value ?? Number.NaN),
	url: (value: string) => new URL(value),
	bytes: (value: string) => new Uint8Array(Buffer.from(value, 'base64')),
	text: (value: string) => JSON.parse(value),
	entries: (value: unknown) => Object.fromEntries(fromStored(value) as [string, unknown][]),
};

/** Converts as `JSON.stringify` does, but keeps dates, bytes and URLs. */
export function toStored(value: unknown): unknown {
	if (typeof value === 'string')
		return isStorable(value) ? value : tagged('text', JSON.stringify(value));
	if (typeof value === 'number') return Number.isFinite(value) ? value : null;
	if (typeof value === 'function' || typeof value === 'symbol') return undefined;
	if (typeof value !== 'object' || value === null) return value;
	if (Array.isArray(value)) return value.map(toStored);
	switch (Object.prototype.toString.call(value).slice(8, -1)) {
		case 'Date':
			return tagged('date', toStored(Number(value)));
		case 'URL':
			return tagged('url', String(value));
		case 'Uint8Array':
			return tagged('bytes', Buffer.from(value as Uint8Array).toString('base64'));
	}
	if ('toJSON' in value && typeof value.toJSON === 'function') return toStored(value.toJSON());
	const entries = Object.entries(value);
	// Data from outside must not pass for a tag, or for a brand of the platform.
	if (entries.some(([key]) => key.startsWith('~') || !isStorable(key)))
		return tagged('entries', toStored(entries.filter(([, inner]) => inner !== undefined)));
	return Object.fromEntries(entries.map(([key, inner]) => [key, toStored(inner)]));
}

export function fromStored(stored: unknown): unknown {
	if (typeof stored !== 'object' || stored === null) return stored;
	if (Array.isArray(stored)) return stored.map(fromStored);
	const read = tag in stored ? readers[String(stored[tag])] : undefined;
	if (read !== undefined) return read(Reflect.get(stored, 'value') as never);
	return Object.fromEntries(Object.entries(stored).map(([key, inner]) => [key, fromStored(inner)]));
}

function isStorable(text: string): boolean {
	return text.isWellFormed() && !text.includes('\0');
}

function tagged(kind: string, value: unknown): object {
	return { [tag]: kind, value };
}
