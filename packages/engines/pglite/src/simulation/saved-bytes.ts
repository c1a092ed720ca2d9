/** Most chunks have no change, and one comparison shows that. A statement changes a few bytes in many places, so blocks are small. */
const CHUNK_BYTES = 32_768;
const BLOCK_BYTES = 1_024;

/** Bytes as their difference from a base. Versions of the same bytes share the base and their equal blocks. */
export interface SavedBytes {
	readonly base: Buffer;
	readonly length: number;
	/** The blocks that differ from the base or lie beyond it, and their ascending offsets. */
	readonly blocks: readonly Uint8Array[];
	readonly offsets: Uint32Array;
}

/** Saves a first version without a copy, so the bytes must never change. */
export function baseOf(bytes: Uint8Array): SavedBytes {
	return { base: bufferOf(bytes), length: bytes.length, blocks: [], offsets: new Uint32Array() };
}

/** Saves a further version. It copies only the blocks that `previous` lacks. */
export function saveBytes(given: Uint8Array, previous: SavedBytes): SavedBytes {
	const bytes = bufferOf(given);
	const { base } = previous;
	const blocks: Uint8Array[] = [];
	const offsets: number[] = [];
	let index = 0;
	for (let chunk = 0; chunk < bytes.length; chunk += CHUNK_BYTES) {
		const chunkEnd = Math.min(chunk + CHUNK_BYTES, bytes.length);
		if (areEqual(bytes, base, chunk, chunkEnd)) continue;
		for (let start = chunk; start < chunkEnd; start += BLOCK_BYTES) {
			const end = Math.min(start + BLOCK_BYTES, chunkEnd);
			if (areEqual(bytes, base, start, end)) continue;
			while ((previous.offsets[index] ?? Infinity) < start) index++;
			const known = previous.offsets[index] === start ? previous.blocks[index] : undefined;
			const isKnown =
				known !== undefined && bytes.compare(known, 0, known.length, start, end) === 0;
			blocks.push(isKnown ? known : new Uint8Array(bytes.subarray(start, end)));
			offsets.push(start);
		}
	}
	return { base, length: bytes.length, blocks, offsets: Uint32Array.from(offsets) };
}

/** Writes the bytes to the beginning of `target`. Comparing a chunk is faster than copying it. */
export function restoreBytes(saved: SavedBytes, target: Uint8Array): void {
	const { base, length, blocks, offsets } = saved;
	const bytes = bufferOf(target);
	const common = Math.min(length, base.length);
	for (let start = 0; start < common; start += CHUNK_BYTES) {
		const end = Math.min(start + CHUNK_BYTES, common);
		if (!areEqual(bytes, base, start, end)) base.copy(bytes, start, start, end);
	}
	for (const [index, block] of blocks.entries()) bytes.set(block, offsets[index]);
}

function areEqual(bytes: Buffer, base: Buffer, start: number, end: number): boolean {
	return end <= base.length && bytes.compare(base, start, end, start, end) === 0;
}

function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
	return Buffer.from(buffer, byteOffset, length);
}
