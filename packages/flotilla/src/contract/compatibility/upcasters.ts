import { fnv1a } from '../fnv1a.ts';
import type { Upcastable } from '../upcast.ts';

/** The upcasters of an event or a command in a lock. */
export interface LockedUpcasters {
	/** A fingerprint of each one's source text, oldest first. Earlier releases wrote `true` for their only one. */
	readonly from?: readonly string[] | true;
}

/** A change of the list of upcasters. */
export interface UpcasterChange {
	readonly kind: 'added' | 'removed' | 'moved' | 'edited';
	readonly text: string;
}

export function lockUpcasters({ upcasters }: Upcastable): LockedUpcasters {
	return upcasters.length === 0 ? {} : { from: upcasters.map((one) => fingerprintOf(String(one))) };
}

/** Ignores the characters that formatters change. */
function fingerprintOf(source: string): string {
	return (fnv1a(source.replaceAll(/[\s;,'"()]/g, '')) >>> 0).toString(16).padStart(8, '0');
}

export function upcasterChanges(
	old: LockedUpcasters,
	now: LockedUpcasters,
): readonly UpcasterChange[] {
	const [before, after] = [fingerprintsOf(old), fingerprintsOf(now)];
	const changes: UpcasterChange[] = [];
	if (before.length !== after.length) {
		const text = `schema version ${before.length + 1} → ${after.length + 1}`;
		changes.push({ kind: after.length > before.length ? 'added' : 'removed', text });
	}
	for (const [index, fingerprint] of before.entries()) {
		const current = after[index];
		if (fingerprint === undefined || current === undefined || current === fingerprint) continue;
		const kind = after.includes(fingerprint) ? 'moved' : 'edited';
		changes.push({ kind, text: `upcaster ${index + 1} was ${kind}` });
	}
	return changes;
}

function fingerprintsOf({ from = [] }: LockedUpcasters): readonly (string | undefined)[] {
	return from === true ? [undefined] : from;
}
