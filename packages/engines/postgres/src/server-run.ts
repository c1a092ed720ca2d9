import { sql } from 'flotilla';
import type { ServerConnection, SqlStatement } from 'flotilla/engine';

/**
 * Identifies a run of a server, and the database in it: a dump may be restored into a new one with the same name. Every
 * role may read both, also where there are no functions for the WAL.
 */
export const RUN = `concat_ws('/', (extract(epoch from pg_postmaster_start_time()) * 1000000)::bigint,
	(select oid from pg_database where datname = current_database()))`;

const OTHER_RUN = 'the pooler leads to another server';

const text = [`select ${RUN} as run`];

/** Selects `ServerConnection.serverRun` as `run`. */
export const selectRun: SqlStatement = sql(Object.assign(text, { raw: text }));

/** Returns the part of the run that all databases of a server share. */
export function startOf({ serverRun = '' }: Pick<ServerConnection, 'serverRun'>): string {
	return serverRun.slice(0, serverRun.indexOf('/'));
}

/** Returns an expression that fails in any other run. A pooler keeps its clients when its server changes. */
export function requiringRun(run: string): string {
	return `(case when ${RUN} = '${run}' then '0' else '${OTHER_RUN}' end)::int`;
}

/** Whether an error of the server comes from `requiringRun`. */
export function isOtherRun(error: Error): boolean {
	return 'code' in error && error.code === '22P02' && error.message.includes(OTHER_RUN);
}
