/**
 * The bytes of a log file: one batch for each write.
 *
 * ```
 * head  ff | size of the batch (4) | blank sectors (4) | checksum of the body (8) | of the head (4) | ff
 * body  checksum of the previous body (8) | { length (4) | record }… | ff
 * ```
 *
 * A bad last batch is either torn, and was never acknowledged, or has rotted, and may have been
 * (Alagappan and others, "Protocol-Aware Recovery for Consensus-Based Storage", 2018, 3.3.3). A torn
 * write leaves a short file or sectors of zeros, so everything else counts as damage. The head counts
 * the sectors that were blank anyway, and the marks `ff` keep the outer ones from being so.
 *
 * @module
 */
import type { Cryptography } from '../../host/cryptography.ts';
import { joined, sizeOf, utf8 } from './bytes.ts';

const headBytes = 22;
const sectorBytes = 512;
const mark = 0xff;

type Hash = Pick<Cryptography, 'digest'>;

/** The place for the next batch. */
export interface SegmentEnd {
	readonly offset: number;
	/** The checksum of the last batch, also of an earlier segment; 0 at the beginning of a log. */
	readonly chain: bigint;
}

export interface Segment {
	readonly records: readonly Uint8Array[];
	/** The end of the last good batch. */
	readonly end: SegmentEnd;
	/** The bytes behind `end`. */
	readonly rest: 'none' | 'torn' | 'damaged';
}

export function encodeBatch(
	records: readonly Uint8Array[],
	{ offset, chain, crypto }: SegmentEnd & { readonly crypto: Hash },
): { readonly bytes: Uint8Array; readonly end: SegmentEnd } {
	let at = headBytes + 8;
	const bytes = new Uint8Array(at + 4 * records.length + sizeOf(records) + 1);
	const view = viewOf(bytes);
	view.setBigUint64(headBytes, chain);
	for (const record of records) {
		view.setUint32(at, record.length);
		bytes.set(record, at + 4);
		at += 4 + record.length;
	}
	for (const place of [0, headBytes - 1, at]) bytes[place] = mark;
	const sum = bodySum(bytes, crypto);
	view.setUint32(1, bytes.length);
	view.setUint32(5, blankSectors(bytes, offset));
	view.setBigUint64(9, sum);
	view.setUint32(17, headSum(bytes, offset, crypto));
	return { bytes, end: { offset: offset + bytes.length, chain: sum } };
}

/** The records share their memory with `bytes`. */
export function decodeSegment(bytes: Uint8Array, first: bigint, crypto: Hash): Segment {
	const records: Uint8Array[] = [];
	let end = { offset: 0, chain: first };
	while (hasHead(bytes, end.offset, crypto)) {
		const view = viewOf(bytes.subarray(end.offset));
		const batch = bytes.subarray(end.offset, end.offset + view.getUint32(1));
		const chain = view.getBigUint64(9);
		if (bodySum(batch, crypto) !== chain || view.getBigUint64(headBytes) !== end.chain) break;
		for (let at = headBytes + 8; at < batch.length - 1; at += 4 + view.getUint32(at)) {
			records.push(batch.subarray(at + 4, at + 4 + view.getUint32(at)));
		}
		end = { offset: end.offset + batch.length, chain };
	}
	// A segment gets its name only after the sync of its first batch.
	if (end.offset === 0) return { records, end, rest: 'damaged' };
	if (end.offset === bytes.length) return { records, end, rest: 'none' };
	return { records, end, rest: isTorn(bytes, end.offset, crypto) ? 'torn' : 'damaged' };
}

/** One write is in flight at a time, so a batch that another one follows was synced. */
function isTorn(bytes: Uint8Array, offset: number, crypto: Hash): boolean {
	const rest = bytes.subarray(offset);
	if (rest.length < headBytes) return true;
	if (hasHead(bytes, offset, crypto)) {
		const sizeBytes = viewOf(rest).getUint32(1);
		if (rest.length !== sizeBytes) return rest.length < sizeBytes;
		return blankSectors(rest, offset) > viewOf(rest).getUint32(5);
	}
	for (let at = offset + 1; at < bytes.length; at++) if (hasHead(bytes, at, crypto)) return false;
	const sectorEnd = Math.ceil((offset + headBytes) / sectorBytes) * sectorBytes;
	return blankSectors(bytes.subarray(offset, sectorEnd), offset) > 0;
}

function hasHead(bytes: Uint8Array, offset: number, crypto: Hash): boolean {
	if (bytes[offset] !== mark || bytes[offset + headBytes - 1] !== mark) return false;
	const batch = bytes.subarray(offset);
	return viewOf(batch).getUint32(17) === headSum(batch, offset, crypto);
}

/** Covers the offset, so that a copy of a batch inside a record does not count as one. */
function headSum(batch: Uint8Array, offset: number, crypto: Hash): number {
	return viewOf(crypto.digest(joined([batch.subarray(0, 17), utf8(`${offset}`)]))).getUint32(0);
}

function bodySum(batch: Uint8Array, crypto: Hash): bigint {
	return viewOf(crypto.digest(batch.subarray(headBytes))).getBigUint64(0);
}

/** Counts the sectors of the file in which these bytes, which begin at `offset`, are all zero. */
function blankSectors(bytes: Uint8Array, offset: number): number {
	let count = 0;
	for (let start = -(offset % sectorBytes); start < bytes.length; start += sectorBytes) {
		const end = Math.min(bytes.length, start + sectorBytes);
		let at = Math.max(0, start);
		while (at < end && bytes[at] === 0) at++;
		if (at === end) count++;
	}
	return count;
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
	return new DataView(buffer, byteOffset, length);
}
