import { fnv1a } from '../fnv1a.ts';
import type { StoredType } from '../upcast.ts';

/** The upcasters of an event or a command in a lock. */
export interface LockedUpcasters {
	/** A fingerprint of each one's source text, oldest first. Earlier releases wrote `true` for their only one. */
	readonly from?: readonly string[] | true;
	/** The declared version of events that carry none. */
	readonly unversioned?: number;
}

/** A change of the list of upcasters. */
export interface UpcasterChange {
	readonly kind: 'added' | 'removed' | 'moved' | 'edited';
	readonly text: string;
}

export function lockUpcasters({
	upcasters,
	unversioned,
}: Pick<StoredType, 'upcasters' | 'unversioned'>): LockedUpcasters {
	if (upcasters.length === 0) return {};
	const from = upcasters.map((one) => fingerprintOf(String(one)));
	return { from, ...(unversioned !== undefined && { unversioned }) };
}

/** Ignores the characters that formatters change. */
function fingerprintOf(source: string): string {
	const bare = source.replaceAll(/[\s;,'"]/g, '').replaceAll(/\((\w+)\)=>/g, '$1=>');
	return (fnv1a(bare) >>> 0).toString(16).padStart(8, '0');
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
	// Functions that one helper makes have the same text, whatever its arguments.
	const isMoved = changes.some(({ kind }) => kind === 'moved');
	if (!isMoved && after.slice(before.length).some((added) => before.includes(added))) {
		const text = 'a new upcaster has the text of an old one, so check that it comes last';
		changes.push({ kind: 'edited', text });
	}
	if (old.unversioned !== undefined && old.unversioned !== now.unversioned) {
		const text = `unversioned ${old.unversioned} → ${now.unversioned ?? 'none'}`;
		changes.push({ kind: 'edited', text });
	}
	return changes;
}

function fingerprintsOf({ from = [] }: LockedUpcasters): readonly (string | undefined)[] {
	return from === true ? [undefined] : from;
}
