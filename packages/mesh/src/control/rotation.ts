import { authorityId, type Identity } from '../identity/certificates.ts';
import type { Report } from './messages.ts';

/**
 * The authorities of a mesh. A rotation has three steps: all processes trust `next`; it signs, and all renew; then they
 * forget `previous`. So every certificate in use is trusted everywhere at all times. A `next` beside a `previous` waits
 * for the end of that rotation.
 */
export interface Authorities {
	readonly previous?: Identity;
	readonly signing: Identity;
	readonly next?: Identity;
}

/** The oldest comes first. */
export function trusted({ previous, signing, next }: Authorities): Identity[] {
	return (previous ? [previous, signing] : [signing, next]).filter((one) => one !== undefined);
}

/** The authorities after the next step; `undefined` while a process is not ready for it, and without a rotation. */
export function nextStep(
	{ previous, signing, next }: Authorities,
	processes: readonly Pick<Report, 'trusts' | 'authority'>[],
): Authorities | undefined {
	if (previous !== undefined) {
		const id = authorityId(signing.certificate);
		const isUnused = processes.every(({ authority }) => authority === id);
		return isUnused ? { signing, ...(next && { next }) } : undefined;
	}
	if (next === undefined) return undefined;
	const id = authorityId(next.certificate);
	const isTrusted = processes.every(({ trusts }) => trusts.includes(id));
	return isTrusted ? { previous: signing, signing: next } : undefined;
}
