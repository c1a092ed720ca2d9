import { hex } from '../context/hex.ts';
import { traitsOf, type WorkOrigin } from '../context/identity.ts';
import { isSameList } from '../contract/same-list.ts';
import type { Cryptography } from '../host/cryptography.ts';

/**
 * A digest of an input, independent of the order of its fields. The idempotency key is part of it, because
 * inputs may contain passwords, which could be guessed from a plain digest.
 */
export function digestOf(
	input: unknown,
	{ idempotencyKey, origin }: { readonly idempotencyKey: string; readonly origin: WorkOrigin },
	crypto: Cryptography,
): string {
	return hex(crypto.hmac(idempotencyKey, canonicalJson(input, traitsOf(origin).ignoresTimes)));
}

/** The keys of an object, and the same in canonical order with their JSON. */
interface KeyOrder {
	readonly keys: readonly string[];
	readonly sorted: readonly { readonly key: string; readonly label: string }[];
}

/** Stored digests depend on every character of this text. */
function canonicalJson(root: unknown, ignoresTimes = false): string {
	// The objects of a list mostly have the same keys, so they share one sorting. By the first key.
	const orders = new Map<string | undefined, KeyOrder>();
	const textOf = (value: unknown): string => {
		if (typeof value !== 'object' || value === null)
			return ignoresTimes && isTime(value) ? 'time' : scalarJson(value);
		if (Array.isArray(value)) return `[${value.map(textOf).join(',')}]`;
		const keys = Object.keys(value);
		let order = orders.get(keys[0]);
		if (order === undefined || !isSameList(keys, order.keys)) {
			order = {
				keys,
				// A retry uploads its file again, to another place. The checksum beside this key stands for the bytes.
				sorted: keys
					.filter((key) => key !== '~object' || !keys.includes('checksum'))
					.sort()
					.map((key) => ({ key, label: `${scalarJson(key)}:` })),
			};
			orders.set(keys[0], order);
		}
		let text = '';
		for (const { key, label } of order.sorted) {
			const field = (value as Record<string, unknown>)[key];
			if (field !== undefined) text += (text === '' ? label : `,${label}`) + textOf(field);
		}
		return `{${text}}`;
	};
	return textOf(root);
}

function scalarJson(value: unknown): string {
	if (typeof value === 'boolean' || Number.isFinite(value)) return String(value);
	return JSON.stringify(value) ?? 'null';
}

/** Milliseconds since 1970 between the years 2017 and 2096, or the result of `toISOString`. */
function isTime(value: unknown): boolean {
	if (typeof value === 'number') return value >= 1.5e12 && value < 4e12;
	return typeof value === 'string' && /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/.test(value);
}

/** Whether two results are equal as JSON. */
export function sameJson(left: unknown, right: unknown): boolean {
	return left === right || canonicalJson(left) === canonicalJson(right);
}
