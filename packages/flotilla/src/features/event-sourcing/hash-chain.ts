import { hex } from '../../context/hex.ts';
import { givenId } from '../../context/tenant-ids.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import type { SqlRow } from '../../host/database.ts';
import type { StreamEvent } from '../events/model/event.ts';

/**
 * The SHA-256 of an event and of the hash before it in its stream, which is empty for the first. It covers personal
 * fields in their encrypted form, so an erasure does not change it.
 */
export function eventHash(
	crypto: Cryptography,
	previous: string,
	event: Omit<StreamEvent, 'hash'>,
): string {
	const { stream, version, id, orderingKey, emittedAtMs, context, data, person, personal } = event;
	const { schemaVersion = 1 } = event;
	const fields = [
		previous,
		stream,
		version,
		id,
		event.event,
		// The stream has the tenant, and earlier releases had none in their keys.
		givenId(orderingKey),
		emittedAtMs,
		context,
		data,
		person,
		personal,
		// Events from before schema versions keep their hashes.
		...(schemaVersion > 1 ? [schemaVersion] : []),
	];
	return hex(crypto.digest(JSON.stringify(fields)));
}

/** The hash of the chain over all streams of a service, up to a position of its log. */
export interface ChainHead {
	readonly position: number;
	readonly hash: string;
}

/** Extends the chain by the next event of any stream. The chain begins at position 0 with an empty hash. */
export function extended(
	crypto: Cryptography,
	chain: ChainHead,
	{ position, hash }: ChainHead,
): ChainHead {
	return { position, hash: hex(crypto.digest(`${chain.hash} ${position} ${hash}`)) };
}

export function toChainHead({ position = 0, hash = '' }: SqlRow = {}): ChainHead {
	return { position: Number(position), hash: String(hash) };
}
