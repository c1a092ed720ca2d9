/** Writes SQL values, or rows of them, as JSON. JSON itself has no BigInt, and would list each byte of a blob with its index. */
export function valuesText(values: unknown): string {
	return JSON.stringify(values, (_, value) => {
		if (typeof value === 'bigint') return Number(value);
		return value instanceof Uint8Array ? { hex: hexOf(value) } : value;
	});
}

function hexOf({ buffer, byteOffset, byteLength }: Uint8Array): string {
	return Buffer.from(buffer, byteOffset, byteLength).toString('hex');
}
