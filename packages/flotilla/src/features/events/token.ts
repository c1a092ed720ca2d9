import { FlotillaError } from '../../errors/flotilla-error.ts';

/** A place in the log of a service. As text it is `orders:42`, `orders:latest` or `orders:` and the id of an event. */
export interface Token {
	readonly service: string;
	/** A position, `latest`, or an id: on a shared database an event has no position before its commit. */
	readonly place: number | string;
}

/** The place of the last event that has committed when the token is used. */
export const latest = 'latest';

export function tokenText({ service, place }: Token): string {
	return `${service}:${place}`;
}

/** @throws {FlotillaError} `FLOTILLA_POSITION_INVALID` */
export function parseToken(text: string): Token {
	const [, service, position, name] =
		/^([a-z][a-z0-9-]{0,62}):(?:(\d{1,15})|(latest|[0-9a-f-]{36}))$/.exec(text) ?? [];
	if (service !== undefined) return { service, place: name ?? Number(position) };
	const message = `${JSON.stringify(String(text).slice(0, 100))} is not a token of a log.`;
	throw new FlotillaError('FLOTILLA_POSITION_INVALID', message);
}
