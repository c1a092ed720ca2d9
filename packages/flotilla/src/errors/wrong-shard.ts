import { FlotillaError, isFlotillaError } from './flotilla-error.ts';

/** Tells a caller where a sharded service keeps a tenant. */
export interface Redirect {
	readonly service: string;
	/** `undefined` for callers without a tenant. */
	readonly tenant: string | undefined;
	/** `undefined` while the tenant is moving. */
	readonly shard: number | undefined;
}

/** The error with which an instance rejects work for a tenant that is not on its shard. No retry policy gives up after it. */
export function wrongShard(redirect: Redirect): FlotillaError {
	const { service, tenant, shard } = redirect;
	const subject = tenant === undefined ? 'work without a tenant' : `the tenant '${tenant}'`;
	const message =
		shard === undefined
			? `'${service}' has paused ${subject} for a move between shards.`
			: `'${service}' has ${subject} on shard ${shard}.`;
	const details = { ...redirect, notStarted: true };
	return new FlotillaError('FLOTILLA_WRONG_SHARD', message, { details });
}

/** The redirect in an error, if it is one of that service. */
export function redirectIn(error: unknown, service: string): Redirect | undefined {
	if (!isFlotillaError(error, 'FLOTILLA_WRONG_SHARD')) return undefined;
	const { tenant, shard } = error.details;
	if (error.details.service !== service) return undefined;
	return {
		service,
		tenant: typeof tenant === 'string' ? tenant : undefined,
		shard: typeof shard === 'number' ? shard : undefined,
	};
}
