import type { Migration } from '../../../database/migrations/migration.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { Epoch } from '../model/epochs.ts';

/** See `epochs.ts`. An epoch without events is replaced by the next one, so the table has at most a row for each event. */
export const epochsMigration: Migration = {
	name: 'flotilla-0050-epochs',
	sql: `
		create table flotilla_epochs (
			after_position bigint primary key,
			number bigint not null,
			nonce text not null
		);`,
};

const name = sql`cast(number as text) || '-' || nonce`;

/** Selects the name of the epoch of a position. */
export function epochAt(position: Sql): Sql {
	return sql`coalesce((
		select ${name} from flotilla_epochs where after_position < ${position} order by after_position desc limit 1), '')`;
}

function startOfEpochAt(position: number): Sql {
	return sql`coalesce((select max(after_position) from flotilla_epochs where after_position < ${position}), 0)`;
}

/** Selects the epochs of the positions from `from` to `until`, and at least that of `from`, for `toEpochs`. */
export function epochsBetween(from: number, until: Sql): Sql {
	return sql`(
		select string_agg(cast(after_position as text) || ' ' || ${name}, ',') from flotilla_epochs
		where after_position >= ${startOfEpochAt(from)}
			and after_position < case when ${until} > ${from} then ${until} else ${from} end)`;
}

export function toEpochs(selected: unknown): readonly Epoch[] {
	if (typeof selected !== 'string') return [];
	return selected
		.split(',')
		.map((row) => row.split(' '))
		.map(([after, name = '']) => ({ after: Number(after), name }))
		.sort((left, right) => left.after - right.after);
}

/** The statement that begins an epoch after a position. Simulated servers detect a conflict by its result. */
export function epochInsert(after: Sql, nowMs: number, nonce: string): Sql {
	const last = sql`coalesce((select number from flotilla_epochs order by after_position desc limit 1), 0)`;
	return sql`
		insert into flotilla_epochs (after_position, number, nonce)
		values (${after}, case when ${last} < ${nowMs} then ${nowMs} else ${last} + 1 end, ${nonce})
		on conflict (after_position) do update set number = excluded.number, nonce = excluded.nonce
		returning after_position`;
}

/** Deletes the epochs that end before a position. */
export async function deleteEpochsBefore(session: SqlSession, position: number): Promise<void> {
	await session.query(
		sql`delete from flotilla_epochs where after_position < ${startOfEpochAt(position)}`,
	);
}
