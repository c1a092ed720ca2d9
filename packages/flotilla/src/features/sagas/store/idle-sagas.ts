import { setBased } from '../../../database/statements/set-based.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { Workers } from '../../../work/workers.ts';
import type { Lane } from '../model/places.ts';
import type { StoredSaga } from '../model/stored-saga.ts';
import { toSaga, withJournals } from './rows.ts';

// Each statement here reads the index by state and time, so its cost does not grow with the sagas that sleep.

/** The stored states in which a saga resumes by itself. */
const resumable: readonly Sql[] = [sql`'running'`, sql`'compensating'`, sql`'waiting'`];

/** A saga that must be resumed. */
export interface IdleSaga extends Lane {
	readonly id: string;
	readonly epoch: number;
	/** Empty, unless its last attempt never ended. */
	readonly worker: string;
}

export interface IdleSagas {
	readonly found: readonly IdleSaga[];
	readonly nowMs: number;
	/** The milliseconds until the next one is due; `Infinity` when there is none. */
	readonly nextMs: number;
}

export interface SagaProbe {
	/** Whether the service has no saga in any state, and no signal for one. */
	readonly isEmpty: boolean;
	/** Whether some saga resumes by itself. */
	readonly hasInFlight: boolean;
}

/**
 * Finds sagas that are due and have no other living owner. Those that this instance owns may run here, or not: the
 * response to the COMMIT that made it the owner may have been lost. Those of commands that this version does not have
 * are left to others.
 */
export async function findIdleSagas(
	session: SqlSession,
	by: {
		readonly now: Sql;
		readonly workers: Pick<Workers, 'isLivingOther'>;
		/** The lasting addresses of the commands that this version has. */
		readonly commands: readonly string[];
		/** The major version of its contract. */
		readonly version: number;
		readonly fullLanes: readonly Lane[];
		readonly limit: number;
	},
): Promise<IdleSagas> {
	const { now, workers, commands, version, fullLanes, limit } = by;
	const hasRoom = fullLanes.reduce(
		(left, { operation, depth }) =>
			sql`${left} and not (operation = ${operation} and depth = ${depth})`,
		sql`operation in (${list(['', ...commands])}) and since_version <= ${version}`,
	);
	const due = forEachState(
		(state) => sql`
			select id, operation, epoch, depth, worker, wake_at_ms from flotilla_sagas
			where state = ${state} and wake_at_ms <= ${now} and ${hasRoom} and not (${workers.isLivingOther(sql`worker`)})
			order by wake_at_ms limit ${limit}`,
	);
	const later = forEachState(
		(state) => sql`
			select min(wake_at_ms) as wake_at_ms from flotilla_sagas where state = ${state} and wake_at_ms > ${now}`,
	);
	const [{ rows }, next] = await Promise.all([
		session.query(sql`select * from (${due}) as due order by wake_at_ms limit ${limit}`),
		session.query(sql`select ${now} as now, min(wake_at_ms) as next from (${later}) as later`),
	]);
	const nowMs = Number(next.rows[0]?.now);
	return {
		found: rows.map(({ id, operation, epoch, depth, worker }) => ({
			id: String(id),
			operation: String(operation),
			epoch: Number(epoch),
			depth: Number(depth),
			worker: String(worker),
		})),
		nowMs,
		nextMs: Number(next.rows[0]?.next ?? Infinity) - nowMs,
	};
}

function forEachState(query: (state: Sql) => Sql): Sql {
	return resumable
		.map((state) => sql`select * from (${query(state)}) as part`)
		.reduce((left, part) => sql`${left} union all ${part}`);
}

/** Takes sagas that nobody owns any more, and reads them. Leaves out those for which somebody else was faster. */
export async function takeSagas(
	session: SqlSession,
	idle: readonly IdleSaga[],
	worker: string,
): Promise<readonly StoredSaga[]> {
	const each = idle.map(({ id, epoch }) => sql`id = ${id} and epoch = ${epoch}`);
	const { rows } = await session.query(sql`
		update flotilla_sagas set worker = ${worker}, epoch = epoch + 1, wake_at_ms = 0,
			state = case when state = 'waiting' then 'running' else state end
		where state not in ('ended', 'failed') and (${each.reduce((left, right) => sql`${left} or ${right}`)})
		returning *`);
	const orphans = new Set(idle.filter((saga) => saga.worker !== '').map(({ id }) => id));
	return withJournals(
		session,
		rows.map((row) => toSaga(row, orphans.has(String(row.id)))),
	);
}

/** Reads the epochs of sagas, by id. */
export async function readEpochs(
	session: SqlSession,
	ids: readonly string[],
): Promise<ReadonlyMap<string, number>> {
	const { rows } = await session.query(sql`
		select id, epoch from flotilla_sagas where id in (${list(ids)})`);
	return new Map(rows.map(({ id, epoch }) => [String(id), Number(epoch)]));
}

/** Lets the sagas of a stopping instance resume elsewhere at once. */
export async function releaseSagas(session: SqlSession, worker: string): Promise<void> {
	await session.query(sql`
		update flotilla_sagas set worker = '' where state in ('running', 'compensating') and worker = ${worker}`);
}

/** Makes the sagas due that wait only because they have failed. */
export async function retryFailedSagas(session: SqlSession): Promise<void> {
	await session.query(
		setBased(sql`
		update flotilla_sagas set wake_at_ms = 0
		where state in ('running', 'compensating') and worker = '' and failed_attempts > 0`),
	);
}

export async function probeSagas(session: SqlSession): Promise<SagaProbe> {
	const inFlight = forEachState(
		(state) =>
			sql`select 1 as in_flight from flotilla_sagas where state = ${state} order by wake_at_ms limit 1`,
	);
	const any = sql`select 0 from flotilla_sagas where state > '' order by state, wake_at_ms limit 1`;
	const { rows } = await session.query(sql`${inFlight} union all select * from (${any}) as part`);
	return {
		isEmpty: rows.length === 0,
		hasInFlight: rows.some((row) => Number(row.in_flight) === 1),
	};
}

/** Returns those of some sagas that have not ended. */
export async function findLiving(
	session: SqlSession,
	ids: readonly string[],
): Promise<readonly string[]> {
	const { rows } = await session.query(sql`
		select id from flotilla_sagas where id in (${list(['', ...ids])}) and state <> 'ended'`);
	return rows.map(({ id }) => String(id));
}
