import { distinctValues } from '../../../database/statements/distinct-values.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { incompatibleText } from '../model/incompatibility.ts';
import type { StoredSaga } from '../model/stored-saga.ts';
import { toSaga, withJournals } from './rows.ts';
import { isUnfinished, isUnfinishedById } from './states.ts';

/** Equal for sagas through whose journals the code takes the same path. An index has this text, and the condition of `resting`. */
const form = sql`(operation || ' ' || cast(version as text) || ' ' || cast(schema_version as text) || ' ' || coalesce(cast(shape as text), ''))`;
const resting = sql`from flotilla_sagas where worker = '' and ${isUnfinishedById}`;

/** Chooses at most `count` sagas. If there are more, it takes one for each shape of a journal first. */
export async function sample(session: SqlSession, count: number): Promise<readonly string[]> {
	const isCandidate = sql`error not like ${`%${incompatibleText}%`}`;
	const idsOf = async (query: Sql): Promise<string[]> =>
		(await session.query(query)).rows.map(({ id }) => String(id));
	const some = await idsOf(
		sql`select id from flotilla_sagas where ${isUnfinished} and ${isCandidate} limit ${count + 1}`,
	);
	if (some.length <= count) return some;
	const kinds = await idsOf(sql`
		with recursive ${distinctValues(sql`forms`, form, resting)}
		select id from (
			select (select id ${resting} and ${form} = found and ${isCandidate} order by id limit 1) as id from forms
			union all select min(id) from flotilla_sagas
			where state in ('running', 'compensating') and worker <> '' and ${isCandidate} group by ${form}
		) as kinds where id is not null limit ${count}`);
	return [...new Set([...kinds, ...some])].slice(0, count);
}

/** Reads those of some sagas that have not ended, with their journals. */
export async function readOpenSagas(
	session: SqlSession,
	ids: readonly string[],
): Promise<readonly StoredSaga[]> {
	const { rows } = await session.query(sql`
		select * from flotilla_sagas where id in (${list(['', ...ids])}) and ${isUnfinishedById} order by id`);
	return withJournals(
		session,
		rows.map((row) => toSaga(row)),
	);
}
