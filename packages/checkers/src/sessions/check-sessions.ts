import type { Verdict } from '../verdict.ts';
import { violation } from '../violation.ts';

/**
 * An operation of a client on a key, with the version that it wrote or read. Versions of a key
 * increase.
 */
export interface VersionedOperation {
	readonly kind: 'read' | 'write';
	readonly key: string;
	readonly version: number;
}

/** The four guarantees of Terry et al., "Session Guarantees for Weakly Consistent Replicated Data" (1994). */
export type SessionGuarantee =
	'read-your-writes' | 'monotonic-reads' | 'monotonic-writes' | 'writes-follow-reads';

/** All session guarantees (Terry et al. 1994). */
export const SESSION_GUARANTEES: readonly SessionGuarantee[] = [
	'read-your-writes',
	'monotonic-reads',
	'monotonic-writes',
	'writes-follow-reads',
];

/**
 * Checks whether each session keeps a guarantee. Checks the four separately, because a store may
 * provide only some. Versions belong to one key each, so it checks each key separately, too.
 *
 * @param sessions The operations of each client, in its order.
 */
export function checkSessions(
	sessions: readonly (readonly VersionedOperation[])[],
	guarantee: SessionGuarantee,
): Verdict {
	const { earlier, later, text } = rules[guarantee];
	for (const [number, operations] of sessions.entries()) {
		const highest = new Map<string, VersionedOperation>();
		for (const operation of operations) {
			const before = highest.get(operation.key);
			// A write creates a new version, so an equal version is not enough.
			const least = before && before.version + (later === 'write' ? 1 : 0);
			if (operation.kind === later && least !== undefined && operation.version < least) {
				return violation(guarantee, `session ${number} breaks it: ${text}`, [
					`first ${describe(before as VersionedOperation)}`,
					`then ${describe(operation)}`,
				]);
			}
			if (operation.kind !== earlier) continue;
			if (before === undefined || operation.version > before.version) {
				highest.set(operation.key, operation);
			}
		}
	}
	return { verdict: 'ok' };
}

const rules = {
	'read-your-writes': {
		earlier: 'write',
		later: 'read',
		text: 'a read did not show what the session had written',
	},
	'monotonic-reads': {
		earlier: 'read',
		later: 'read',
		text: 'a read showed something older than a read before it',
	},
	'monotonic-writes': {
		earlier: 'write',
		later: 'write',
		text: 'a write was ordered before a write that came first',
	},
	'writes-follow-reads': {
		earlier: 'read',
		later: 'write',
		text: 'a write was ordered before what the session had read',
	},
} as const;

function describe({ kind, key, version }: VersionedOperation): string {
	return `${kind} of ${key} in version ${version}`;
}
