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
	/** By table: its column with the tenant, if that has another name. For the table of the tenants themselves, it is the id. */
	readonly columns?: Readonly<Record<string, string>>;
	/**
	 * The tables without tenants, such as a list of countries. Each shard has its own copy, which no move touches. So migrations
	 * and schedules may write them, but no work of a tenant.
	 */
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
		columns: true,
		unsharded: true,
		uniquePerShard: true,
	});
	const { column = 'tenant', columns = {}, unsharded = [], uniquePerShard = [] } = options;
	const named = Object(columns) === columns && !Array.isArray(columns) && Object.values(columns);
	if (![[column], named, unsharded, uniquePerShard].every(areNames)) {
		const message =
			'byTenant() takes a name as `column`, a name for each table as `columns`, and lists of names as `unsharded` and `uniquePerShard`.';
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	return {
		'~flotilla': 'sharding',
		'~feature': shards,
		'~tools': tools,
		column,
		columns,
		unsharded,
		uniquePerShard,
	};
}

function areNames(list: unknown): boolean {
	return Array.isArray(list) && list.every((name) => typeof name === 'string' && name !== '');
}
