import { singleStatement } from '../../../database/session/single-statement.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Database, SqlRow, SqlSession } from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import { homeShard } from '../../../host/registry.ts';
import type { Service } from '../../../service/service.ts';
import type { Sharding } from '../../../service/sharding.ts';
import type { Peers } from '../../../transport/discovery/peers.ts';
import { type MappedShard, type Placement, shardForNew } from '../model/placement.ts';
import { rejectProblems } from '../model/service-rules.ts';
import {
	problemsOfPolicies,
	problemsOfTables,
	type TenantTable,
	tenantTables,
} from '../model/table-rules.ts';
import { readTables } from '../store/catalogue.ts';
import { adoptPlaced, findTenants } from '../store/census.ts';
import {
	advanceGate,
	closeGate,
	readGate,
	strangersGate,
	strangersVersions,
} from '../store/gates.ts';
import { placeTenants, readPlacement, readShards, saveShard } from '../store/map.ts';
import { excludeUnsharded } from '../store/migrations.ts';
import { readSubscriptions } from '../store/subscriptions.ts';
import { rejectSharedSagas } from './prepare.ts';

interface HomeParts {
	readonly service: Service;
	readonly database: Database;
	readonly host: Host;
	readonly peers: Peers;
}

/** The map of a service, in an instance of its home shard. */
export class Home {
	readonly #parts: HomeParts;
	#census: Promise<void> | undefined;

	constructor(parts: HomeParts) {
		this.#parts = parts;
	}

	/** Returns the entry of a tenant, and makes one for a new tenant. */
	async place(tenant: string): Promise<Placement> {
		const { database, host } = this.#parts;
		const known = await singleStatement(database, 'snapshot', (session) =>
			readPlacement(session, tenant),
		);
		if (known !== undefined) return known;
		return database.transaction(async (session) => {
			await placeTenants(
				session,
				[tenant],
				shardForNew(tenant, await readShards(session), host.crypto),
			);
			return (await readPlacement(session, tenant)) as Placement;
		}, 'read-committed');
	}

	/**
	 * Adds a shard to the map, or changes its state. Returns the subscriptions that it must have before it serves a tenant.
	 *
	 * @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`: another database is that shard. `FLOTILLA_UNAVAILABLE`: not yet.
	 */
	async join(joining: MappedShard): Promise<readonly SqlRow[]> {
		const { database } = this.#parts;
		const save = (shard: MappedShard) =>
			database.transaction((session) => saveShard(session, shard), 'read-committed');
		if (!(await save({ ...joining, state: 'joining' }))) {
			const message = `The database of '${database.name}' for shard ${joining.shard} is not the one that has joined under that number. Point the shard at its database, or restore that.`;
			throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
		}
		this.#census ??= this.#count().catch((error: unknown) => {
			this.#census = undefined;
			throw error;
		});
		await this.#census;
		await save(joining);
		return database.snapshot(readSubscriptions);
	}

	/** Keeps all tenants that have data on this shard. New ones come here too, until a second shard is open. */
	async #count(): Promise<void> {
		const { database } = this.#parts;
		const gate = await database.snapshot((session) => readGate(session, strangersGate));
		if (gate?.version === strangersVersions.counted) return;
		await this.#rejectUnshardedInstances();
		await database.snapshot((session) => rejectSharedSagas(session, database.name));
		await database.snapshot((session) => this.#readableTables(session));
		await closeGate(database, strangersGate, strangersVersions.counting);
		await database.transaction(excludeUnsharded, 'read-committed');
		const tenants = await database.exclusive(async (session) =>
			findTenants(session, await this.#readableTables(session), database.dialect),
		);
		for (let first = 0; first < tenants.length; first += 1_000) {
			const some = tenants.slice(first, first + 1_000);
			await database.transaction(
				(session) => placeTenants(session, some, homeShard),
				'read-committed',
			);
		}
		await database.exclusive(async (session) => {
			await adoptPlaced(session);
			await advanceGate(session, strangersGate, {
				state: 'closed',
				version: strangersVersions.counted,
			});
		});
	}

	/** @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the census would miss tenants. */
	async #readableTables(session: SqlSession): Promise<readonly TenantTable[]> {
		const { service, database } = this.#parts;
		const sharding = service.sharded as Sharding;
		const all = await readTables(session, database.dialect, service.database);
		const tables = tenantTables(all, sharding);
		const problems = [...problemsOfTables(all, sharding), ...problemsOfPolicies(tables)];
		rejectProblems(database.name, problems);
		return tables;
	}

	/** An instance of a version that was not sharded would respond for any tenant from this shard's rows. */
	async #rejectUnshardedInstances(): Promise<void> {
		const { database, peers } = this.#parts;
		const { name } = database;
		const listed = (await peers.instances?.listed([name])) ?? [];
		const connections = await Promise.all(
			listed.map(({ connect }) => connect().catch(() => undefined)),
		);
		const old = connections.find(
			(one) =>
				one?.serves.has(name) && ![...one.serves].some((served) => served.startsWith(`${name}#`)),
		);
		if (old === undefined) return;
		const message = `No shard can join '${name}' yet: its instance ${old.peer} runs a version that is not sharded.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
	}
}
