/** Describes a message of any protocol in one line: its kind, and the fields that people read. */
export function describe(message: unknown): string {
	const { kind, ...fields } = message as Record<string, unknown>;
	const shown = Object.entries(fields).flatMap(([name, value]) => fieldOf(name, value) ?? []);
	return `${kind}: ${shown.join(', ')}`;
}

function fieldOf(name: string, value: unknown): string | undefined {
	if (typeof value === 'number') return `${name} ${value}`;
	if (typeof value === 'boolean') return value ? name : undefined;
	if (Array.isArray(value)) return `${name} [${value.length}]`;
	if (name === 'digest') return `digest ${String(value).slice(0, 4)}`;
	if (name === 'ballot') return `ballot ${Object.values(value as object).join('')}`;
	if (name === 'operation' || name === 'result') return `"${Buffer.from(value as Uint8Array)}"`;
	return undefined;
}
