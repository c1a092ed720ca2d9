import { hex } from '../context/hex.ts';
import type { Cryptography } from '../host/cryptography.ts';
import type { StreamEvent } from '../messaging/log.ts';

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
	const fields = [
		previous,
		stream,
		version,
		id,
		event.event,
		orderingKey,
		emittedAtMs,
		context,
		data,
		person,
		personal,
	];
	return hex(crypto.digest(JSON.stringify(fields)));
}
