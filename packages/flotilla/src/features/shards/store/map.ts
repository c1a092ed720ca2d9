import { commaSeparated, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { homeShard } from '../../../host/registry.ts';
import type { Move } from '../model/move-life.ts';
import type { MappedShard, Placement, ShardState } from '../model/placement.ts';

/** The shard that a database is. */
export interface Identity {
	readonly shard: number;
	readonly id: string;
	/** The id of the home shard's database; `undefined` until this one has joined it. */
	readonly homeId: string | undefined;
}

export async function readIdentity(session: SqlSession): Promise<Identity | undefined> {
	const [row] = (await session.query(sql`select shard, id, home_id from flotilla_identity`)).rows;
	const homeId = row?.home_id === null ? undefined : String(row?.home_id);
	return row && { shard: Number(row.shard), id: String(row.id), homeId };
}

export async function insertIdentity(
	session: SqlSession,
	shard: number,
	id: string,
): Promise<void> {
	await session.query(sql`
		insert into flotilla_identity (shard, id, home_id, map_version)
		values (${shard}, ${id}, ${shard === homeShard ? id : null}, 0)`);
}

export async function saveHomeId(session: SqlSession, homeId: string): Promise<void> {
	await session.query(sql`update flotilla_identity set home_id = ${homeId}`);
}

export async function readShards(session: SqlSession): Promise<readonly MappedShard[]> {
	const { rows } = await session.query(
		sql`select shard, id, state from flotilla_shards order by shard`,
	);
	return rows.map(({ shard, id, state }) => ({
		shard: Number(shard),
		id: String(id),
		state: state as ShardState,
	}));
}

/** Adds a shard to the map, or changes its state. Returns false if another database has its number. */
export async function saveShard(
	session: SqlSession,
	{ shard, id, state }: MappedShard,
): Promise<boolean> {
	const { changes } = await session.query(sql`
		insert into flotilla_shards (shard, id, state) values (${shard}, ${id}, ${state})
		on conflict (shard) do update
		set state = case when excluded.state = 'joining' then flotilla_shards.state else excluded.state end
		where flotilla_shards.id = excluded.id`);
	return changes > 0;
}

export async function readPlacement(
	session: SqlSession,
	tenant: string,
): Promise<Placement | undefined> {
	const { rows } = await session.query(
		sql`select shard, version from flotilla_placements where tenant = ${tenant}`,
	);
	const [row] = rows;
	return row && { shard: Number(row.shard), version: Number(row.version) };
}

/** Assigns those of some tenants to a shard that have none. Returns their number. */
export async function placeTenants(
	session: SqlSession,
	tenants: readonly string[],
	shard: number,
): Promise<number> {
	const rows = commaSeparated(tenants.map((tenant) => sql`(${tenant}, ${shard}, 0)`));
	const { changes } = await session.query(sql`
		insert into flotilla_placements (tenant, shard, version) values ${rows} on conflict (tenant) do nothing`);
	return changes;
}

/** Reads the shard of each tenant in pages. */
export async function* readPlacements(
	session: SqlSession,
): AsyncIterable<readonly (readonly [tenant: string, shard: number])[]> {
	for (let last: string | undefined = ''; last !== undefined;) {
		const { rows } = await session.query(
			sql`select tenant, shard from flotilla_placements where tenant > ${last} order by tenant limit 1000`,
		);
		const page = rows.map(({ tenant, shard }) => [String(tenant), Number(shard)] as const);
		yield page;
		last = page.at(-1)?.[0] as string | undefined;
	}
}

/** Reads the unfinished move. A service has at most one. */
export async function readMove(session: SqlSession): Promise<Move | undefined> {
	const { rows } = await session.query(
		sql`select version, tenant, source, target from flotilla_moves`,
	);
	const [row] = rows;
	if (row === undefined) return undefined;
	const [source, target] = [Number(row.source), Number(row.target)];
	return { tenant: String(row.tenant), source, target, version: Number(row.version) };
}

/** Records a move. Returns the unfinished one instead if there is one, and `undefined` if the tenant is on the target. */
export async function beginMove(
	session: SqlSession,
	tenant: string,
	target: number,
): Promise<Move | undefined> {
	// The row makes movers take turns.
	await session.query(sql`update flotilla_identity set map_version = map_version`);
	const unfinished = await readMove(session);
	if (unfinished !== undefined) return unfinished;
	await placeTenants(session, [tenant], target);
	const { shard: source } = (await readPlacement(session, tenant)) as Placement;
	if (source === target) return undefined;
	await session.query(sql`update flotilla_identity set map_version = map_version + 2`);
	await session.query(sql`
		insert into flotilla_moves (version, tenant, source, target)
		select map_version, cast(${tenant} as text), cast(${source} as bigint), cast(${target} as bigint) from flotilla_identity`);
	return readMove(session);
}

/** Gives the tenant of a move its new shard. */
export async function settleMove(session: SqlSession, move: Move): Promise<void> {
	await session.query(sql`
		update flotilla_placements set shard = ${move.target}, version = ${move.version}
		where tenant = ${move.tenant} and version < ${move.version}`);
}

export async function endMove(session: SqlSession, { version }: Move): Promise<void> {
	await session.query(sql`delete from flotilla_moves where version = ${version}`);
}

/** The map of one service, for operators. */
export interface ShardMap {
	/** Grows with each move. */
	readonly version: number;
	readonly shards: readonly (Omit<MappedShard, 'id'> & { readonly tenants: number })[];
	readonly move: Move | undefined;
}

/** Reads the map from the home shard. */
export async function readMap(session: SqlSession): Promise<ShardMap> {
	const [identity, counts, shards, move] = await Promise.all([
		session.query(sql`select map_version from flotilla_identity`),
		session.query(sql`select shard, count(*) as tenants from flotilla_placements group by shard`),
		readShards(session),
		readMove(session),
	]);
	const tenants = new Map(counts.rows.map((row) => [Number(row.shard), Number(row.tenants)]));
	return {
		version: Number(identity.rows[0]?.map_version ?? 0),
		shards: shards.map(({ shard, state }) => ({ shard, state, tenants: tenants.get(shard) ?? 0 })),
		move,
	};
}
