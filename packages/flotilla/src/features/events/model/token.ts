import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { homeShard, onShard } from '../../../host/registry.ts';
import { firstEpoch, type Mark } from './epochs.ts';

/**
 * A place in the log of a service. As text it is `orders:42.EPOCH`, `orders:42` in the first epoch, `orders:latest`, or
 * `orders:` and the id of an event. The log of another shard than the first is `orders#2`.
 */
export interface Token {
	readonly service: string;
	/** Default: the first. */
	readonly shard?: number | undefined;
	/** A mark, `latest`, or an id: on a shared database an event has no position before its commit. */
	readonly place: Mark | string;
}

/** The place of the last event that has committed when the token is used. */
export const latest = 'latest';

/** Names a log in tokens and cursors. That of the first shard keeps the name that it had before the service was sharded. */
export function logName(service: string, shard: number = homeShard): string {
	return shard === homeShard ? service : onShard(service, shard);
}

export function tokenText({ service, shard, place }: Token): string {
	const log = logName(service, shard);
	if (typeof place === 'string') return `${log}:${place}`;
	return `${log}:${place.position}${place.epoch ? `.${place.epoch}` : ''}`;
}

/**
 * Reads a token. That of a reader of a sharded service has a place for each shard, with commas between them.
 *
 * @throws {FlotillaError} `FLOTILLA_POSITION_INVALID`
 */
export function parseToken(text: string): readonly Token[] {
	const places = String(text).split(',').map(parsePlace);
	const logs = new Set(places.map(({ shard }) => shard));
	const isOfOne = places.every(
		({ service, place }) => service === places[0]?.service && typeof place !== 'string',
	);
	if (places.length > 1 && (logs.size < places.length || !isOfOne)) throw notAToken(text);
	return places;
}

function parsePlace(text: string): Token {
	const [, service, shard = homeShard, position, epoch = firstEpoch, name] =
		/^([a-z][a-z0-9-]{0,62})(?:#([1-9]\d{0,2}|1000))?:(?:(\d{1,15})(?:\.(\d{1,16}-[0-9a-f]{8}))?|(latest|[0-9a-f-]{36}))$/.exec(
			text,
		) ?? [];
	if (service === undefined) throw notAToken(text);
	return { service, shard: Number(shard), place: name ?? { position: Number(position), epoch } };
}

function notAToken(text: string): FlotillaError {
	const message = `${JSON.stringify(String(text).slice(0, 100))} is not a token of a log.`;
	return new FlotillaError('FLOTILLA_POSITION_INVALID', message);
}

/** The error for a mark whose standing is `lost`. */
export function lostMark(service: string, { position }: Mark): FlotillaError {
	const message = `The log of ${service} went back to before position ${position}, as after a failover or a restore.`;
	return new FlotillaError('FLOTILLA_POSITION_EXPIRED', message);
}
