import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { firstEpoch, type Mark } from './epochs.ts';

/**
 * A place in the log of a service. As text it is `orders:42.EPOCH`, `orders:42` in the first epoch, `orders:latest`, or
 * `orders:` and the id of an event.
 */
export interface Token {
	readonly service: string;
	/** A mark, `latest`, or an id: on a shared database an event has no position before its commit. */
	readonly place: Mark | string;
}

/** The place of the last event that has committed when the token is used. */
export const latest = 'latest';

export function tokenText({ service, place }: Token): string {
	if (typeof place === 'string') return `${service}:${place}`;
	return `${service}:${place.position}${place.epoch ? `.${place.epoch}` : ''}`;
}

/** @throws {FlotillaError} `FLOTILLA_POSITION_INVALID` */
export function parseToken(text: string): Token {
	const [, service, position, epoch = firstEpoch, name] =
		/^([a-z][a-z0-9-]{0,62}):(?:(\d{1,15})(?:\.(\d{1,16}-[0-9a-f]{8}))?|(latest|[0-9a-f-]{36}))$/.exec(
			text,
		) ?? [];
	if (service !== undefined)
		return { service, place: name ?? { position: Number(position), epoch } };
	const message = `${JSON.stringify(String(text).slice(0, 100))} is not a token of a log.`;
	throw new FlotillaError('FLOTILLA_POSITION_INVALID', message);
}

/** The error for a mark whose standing is `lost`. */
export function lostMark(service: string, { position }: Mark): FlotillaError {
	const message = `The log of ${service} went back to before position ${position}, as after a failover or a restore.`;
	return new FlotillaError('FLOTILLA_POSITION_EXPIRED', message);
}
