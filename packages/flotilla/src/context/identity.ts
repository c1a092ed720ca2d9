// The identity of work: the service, operation, tenant and origin of a call, of its record, and of stored work. Keys and ids
// derive from it. The major version of the contract stands beside it, so they mean the same in all versions.

import type { Principal } from './principal.ts';

/** The traits of each kind of origin. */
const kinds = {
	/** A caller has chosen the key, or has given none. */
	client: { isStored: false, awaitsResult: true, ignoresTimes: false },
	/** The handler of another command calls, and the key derives from that command's. */
	service: { isStored: false, awaitsResult: true, ignoresTimes: false },
	job: { isStored: true, awaitsResult: false, ignoresTimes: false },
	schedule: { isStored: true, awaitsResult: false, ignoresTimes: false },
	/** A step of a saga calls, directly or not. */
	step: { isStored: true, awaitsResult: true, ignoresTimes: true },
} as const;

/** The source of a command and of its idempotency key. It travels with the call, and stored work keeps it. */
export interface WorkOrigin {
	readonly kind: keyof typeof kinds;
	/** For a schedule the time of its run, and for a caller without a key the time at which it got one. */
	readonly atMs?: number | undefined;
	/** The stored work that may send the command again until it ends, as `trips/ID`. The record lasts as long. */
	readonly holder?: string | undefined;
	/** For `service`: whether guests may send the calling command. */
	readonly takesGuests?: true | undefined;
	/** For `service`: whether stored work has caused the calling command. */
	readonly isBelowStored?: true | undefined;
	/** Whether the work had begun when keys and ids still derived from versions and inputs. Its retries must get the same ones. */
	readonly hasVersionedIds?: true | undefined;
}

export interface OriginTraits {
	/** Whether the platform has stored the work, and retries it for as long as it takes. */
	readonly isStored: boolean;
	/** Otherwise the caller only needs to know that the command has been accepted, and has its own retries. */
	readonly awaitsResult: boolean;
	/** Whether an input with other times in it is still the same command, so that `Date.now()` does no harm. */
	readonly ignoresTimes: boolean;
}

export interface WorkIdentity {
	/** The service and the operation, as `lastingAddress` spells them. */
	readonly address: string;
	/** The tenant within which the key counts; `undefined` if no other work in any tenant has it. */
	readonly tenant: string | undefined;
	readonly origin: WorkOrigin;
}

/** The origin of a command whose caller has chosen its key. */
export const clientOrigin: WorkOrigin = { kind: 'client' };

/** All keys that the platform makes begin with this, and no other key may. */
export const reservedKeyPrefix = 'flotilla:';

export function isOriginKind(value: unknown): value is WorkOrigin['kind'] {
	return typeof value === 'string' && Object.hasOwn(kinds, value);
}

export function traitsOf({ kind }: WorkOrigin): OriginTraits {
	return kinds[kind];
}

/** Whether the platform has made the key, so that nobody uses it for anything else. */
export function hasGeneratedKey({ kind, atMs }: WorkOrigin): boolean {
	return kind !== 'client' || atMs !== undefined;
}

/** Whether stored work sends the command, directly or not. */
export function isOfStoredWork(origin: WorkOrigin): boolean {
	return traitsOf(origin).isStored || origin.isBelowStored === true;
}

/** The origin of the commands that the handler of another one calls without a key. */
export function innerOrigin(outer: WorkOrigin, takesGuests: boolean): WorkOrigin {
	if (outer.kind === 'step') return outer;
	return {
		kind: 'service',
		holder: outer.holder,
		takesGuests: takesGuests || undefined,
		isBelowStored: isOfStoredWork(outer) || undefined,
		hasVersionedIds: outer.hasVersionedIds,
	};
}

/** The key of a command that another one causes. Ids derive from its whole text, so that must not change. */
export function derivedKey(digest: string, { kind, takesGuests, holder }: WorkOrigin): string {
	const prefix = kind === 'step' ? 'step' : takesGuests ? 'guests' : 'members';
	return `${reservedKeyPrefix}${prefix}:${digest}${holder === undefined ? '' : `@${holder}`}`;
}

/** The spelling of an address in the text from which a key or an id derives. */
export function addressInIds(address: string, { hasVersionedIds }: WorkOrigin): string {
	return hasVersionedIds ? address : lastingAddress(address);
}

/** @param address Of the operation, in any version. */
export function identityOfWork(
	address: string,
	principal: Principal | undefined,
	origin: WorkOrigin,
): WorkIdentity {
	const isUnique = traitsOf(origin).isStored || origin.holder !== undefined;
	return {
		address: lastingAddress(address),
		tenant: isUnique ? undefined : principal?.tenant,
		origin,
	};
}

/**
 * Names an operation or an event in all major versions of its contract. That is its address in version 1, `orders@1/place`,
 * which existing keys, ids and rows contain.
 */
export function lastingAddress(address: string): string {
	return addressIn(1, address);
}

/** The address of the same operation or event in another major version. */
export function addressIn(version: number, address: string): string {
	const [at, slash] = [address.indexOf('@'), address.indexOf('/')];
	return at < 0 || slash < at ? address : address.slice(0, at + 1) + version + address.slice(slash);
}

/** The major version in an address. */
export function versionIn(address: string): number {
	return Number.parseInt(address.slice(address.indexOf('@') + 1), 10);
}
