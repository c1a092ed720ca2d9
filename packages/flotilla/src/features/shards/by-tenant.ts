import { FlotillaError } from '../../errors/flotilla-error.ts';
import { rejectUnknownOptions } from '../../errors/unknown-options.ts';
import type { ShardTools } from '../../service/shard-tools.ts';
import type { Sharding } from '../../service/sharding.ts';
import { shards } from './feature.ts';
import { problemsOfService, rejectProblems } from './model/service-rules.ts';
import { prepareShard } from './runner/prepare.ts';

const tools: ShardTools = {
	check: (service, app, dialect) =>
		rejectProblems(service.contract.name, problemsOfService(service, app, dialect)),
	prepare: prepareShard,
};

/** How the tables of a sharded service belong to tenants. */
export interface ByTenantOptions {
	/** The column that has the tenant in each table. It must be `not null`, and part of every key. Default: `tenant`. */
	readonly column?: string;
	/** The tables without tenants, such as a list of countries. Each shard has its own copy, which migrations fill, and no move touches. */
	readonly unsharded?: readonly string[];
	/**
	 * The tables whose keys may lack the tenant, because their values are random. Only each shard enforces such a key, and a
	 * duplicate rejects a move.
	 */
	readonly uniquePerShard?: readonly string[];
}

/**
 * Declares that each tenant of a service lives on one of several database servers. Pass the result as the option `sharded`.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_SERVICE_INVALID`: an option is unknown or invalid.
 * @example
 * service(Notes, { migrations, sharded: byTenant({ unsharded: ['countries'] }) }, implement);
 */
export function byTenant(options: ByTenantOptions = {}): Sharding {
	rejectUnknownOptions('byTenant', options, {
		column: true,
		unsharded: true,
		uniquePerShard: true,
	});
	const { column = 'tenant', unsharded = [], uniquePerShard = [] } = options;
	if (![[column], unsharded, uniquePerShard].every(areNames)) {
		const message =
			'byTenant() takes a name as `column`, and lists of names as `unsharded` and `uniquePerShard`.';
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	return {
		'~flotilla': 'sharding',
		'~feature': shards,
		'~tools': tools,
		column,
		unsharded,
		uniquePerShard,
	};
}

function areNames(list: unknown): boolean {
	return Array.isArray(list) && list.every((name) => typeof name === 'string' && name !== '');
}
