import { givenId } from '../../../context/tenant-ids.ts';
import { fnv1a } from '../../../contract/fnv1a.ts';

/** The keys whose hash leaves the remainder `index` when it is divided by `count`. */
export interface Share {
	readonly index: number;
	readonly count: number;
}

/** A share, and the unique name of the queue that delivers it. */
export interface Claim extends Share {
	readonly holder: string;
}

/** Thrown when another queue has claimed the keys. */
export class ClaimLost extends Error {}

/** A whole number below 2^31. It ignores the tenant of the key. It is stored, so it must never change. */
export function keyHash(key: string): number {
	const hash = fnv1a(givenId(key));
	// The low bits of FNV-1a depend only on the low bits of each character.
	return Math.imul(hash ^ (hash >>> 16), 0x45d9f3b) >>> 1;
}

/** Without a share, one instance has all keys. */
export function isInShare(share: Share | undefined, key: string): boolean {
	return share === undefined || share.count === 1 || keyHash(key) % share.count === share.index;
}

export function isSameShare(left: Share | undefined, right: Share | undefined): boolean {
	return left?.index === right?.index && left?.count === right?.count;
}
