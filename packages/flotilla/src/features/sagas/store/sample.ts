import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { incompatibleText } from '../model/incompatibility.ts';
import type { StoredSaga } from '../model/stored-saga.ts';
import { toSaga, withJournals } from './rows.ts';
import { isUnfinished, isUnfinishedById } from './states.ts';

/** Chooses at most `count` sagas. If there are more, it takes one for each shape of a journal first. */
export async function sample(session: SqlSession, count: number): Promise<readonly string[]> {
	const isCandidate = sql`${isUnfinished} and error not like ${`%${incompatibleText}%`}`;
	const idsOf = async (query: Sql): Promise<string[]> =>
		(await session.query(query)).rows.map(({ id }) => String(id));
	const some = await idsOf(
		sql`select id from flotilla_sagas where ${isCandidate} limit ${count + 1}`,
	);
	if (some.length <= count) return some;
	const kinds = await idsOf(sql`
		select min(id) as id from flotilla_sagas where ${isCandidate}
		group by operation, version, schema_version, shape limit ${count}`);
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
