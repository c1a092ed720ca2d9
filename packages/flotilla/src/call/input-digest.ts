import { hex } from '../context/hex.ts';
import { traitsOf, type WorkOrigin } from '../context/identity.ts';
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

function canonicalJson(value: unknown, ignoresTimes = false): string {
	if (Array.isArray(value))
		return `[${value.map((item) => canonicalJson(item, ignoresTimes)).join(',')}]`;
	if (typeof value === 'object' && value !== null) {
		const fields = Object.entries(value)
			.filter(([, field]) => field !== undefined)
			.sort(([left], [right]) => (left < right ? -1 : 1))
			.map(([name, field]) => `${JSON.stringify(name)}:${canonicalJson(field, ignoresTimes)}`);
		return `{${fields.join(',')}}`;
	}
	return ignoresTimes && isTime(value) ? 'time' : (JSON.stringify(value) ?? 'null');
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
