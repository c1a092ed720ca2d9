import { hex } from '../context/hex.ts';
import type { Cryptography } from '../host/cryptography.ts';

/**
 * A digest of an input, independent of the order of its fields. The idempotency key is part of it, because
 * inputs may contain passwords, which could be guessed from a plain digest.
 */
export function digestOf(input: unknown, key: string, crypto: Cryptography): string {
	return hex(crypto.hmac(key, canonicalJson(input)));
}

function canonicalJson(value: unknown): string {
	if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`;
	if (typeof value === 'object' && value !== null) {
		const fields = Object.entries(value)
			.filter(([, field]) => field !== undefined)
			.sort(([left], [right]) => (left < right ? -1 : 1))
			.map(([name, field]) => `${JSON.stringify(name)}:${canonicalJson(field)}`);
		return `{${fields.join(',')}}`;
	}
	return JSON.stringify(value) ?? 'null';
}

/** Whether two results are equal as JSON. */
export function sameJson(left: unknown, right: unknown): boolean {
	return left === right || canonicalJson(left) === canonicalJson(right);
}
