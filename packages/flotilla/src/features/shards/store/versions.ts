// Several versions of a service meet one shard, in a rollout or a rollback. Each knows only its own tables.

import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { Service } from '../../../service/service.ts';
import type { Sharding } from '../../../service/sharding.ts';

/** How a version stands to a shard. */
export interface Standing {
	/** Whether the shard has accepted the tables of this version before. */
	readonly isAccepted: boolean;
	/** Whether the shard has further migrations. */
	readonly isOlder: boolean;
}

function declarationOf({ migrations = [], uses, sharded }: Service): string {
	const { column, columns, unsharded, uniquePerShard } = sharded as Sharding;
	const features = uses.map((one) => [one.name, one.migrations?.length]);
	return JSON.stringify([migrations.length, features, column, columns, unsharded, uniquePerShard]);
}

export async function readStanding(session: SqlSession, service: Service): Promise<Standing> {
	const { rows } = await session.query(sql`
		select (select count(*) from flotilla_accepted where declaration = ${declarationOf(service)}) as accepted,
			(select count(*) from flotilla_migrations where owner = 'service') as migrations`);
	return {
		isAccepted: Number(rows[0]?.accepted) > 0,
		isOlder: Number(rows[0]?.migrations) > (service.migrations?.length ?? 0),
	};
}

export async function acceptVersion(session: SqlSession, service: Service): Promise<void> {
	await session.query(
		sql`insert into flotilla_accepted (declaration) values (${declarationOf(service)})`,
	);
}
