import { crc32 } from 'node:zlib';
import type { SqlStatement, SqlValue } from 'flotilla/engine';
import { hashOf } from '../kernel/chance.ts';
import { memoized } from '../kernel/collections.ts';
import { NATIVE_LENGTH } from '../kernel/trace.ts';

/** A statement in the view of the trace and the network. */
export interface Digest {
	readonly hash: number;
	/** Its approximate size on the wire. */
	readonly length: number;
}

/** Cached, because the same few statements run repeatedly. */
const digestOfTemplate = memoized((strings: readonly string[]): Digest => {
	const text = strings.join('?');
	return { hash: hashOf(text), length: text.length };
});

/** Hashes each value by itself. Most large ones are JSON, and escaping them once more would cost more than the hash. */
export function digestOf({ strings, values }: SqlStatement): Digest {
	let { hash, length } = digestOfTemplate(strings);
	for (const value of values) {
		const content = contentOf(value);
		const isShort = typeof content === 'string' && content.length <= NATIVE_LENGTH;
		hash = Math.imul(hash, 0x0100_0193) ^ (isShort ? hashOf(content) : crc32(content));
		length += content.length + 1;
	}
	return { hash, length };
}

function contentOf(value: SqlValue): string | Uint8Array {
	if (typeof value !== 'object' || value === null) return String(value);
	if (value instanceof Uint8Array) return value;
	return 'json' in value ? value.json : JSON.stringify(value);
}
