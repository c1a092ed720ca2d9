// The reads that say how far sagas are.

import { sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import type { SagaStatus } from '../../../service/saga-control.ts';
import { shownState } from './states.ts';

/** Implements `sagaStatus`. It leaves the values of the steps in the database, because they may be large. */
export async function readStatus(session: SqlSession, id: string): Promise<SagaStatus | undefined> {
	const found = await session.query(sql`
		select state, ${shownState} as shown from flotilla_sagas where id = ${id} and state <> 'expected'`);
	const [saga] = found.rows;
	if (saga === undefined) return undefined;
	const { rows } = await session.query(sql`
		select step, state, at_ms from flotilla_saga_steps
		where saga = ${id} and state <> 'patched' order by number`);
	return {
		...stateOf(saga),
		steps: rows.map((row) => ({
			name: String(row.step),
			state: row.state as SagaStatus['steps'][number]['state'],
			atMs: Number(row.at_ms),
		})),
	};
}

/** Reads the state of a saga without its steps. @param operation The lasting address of its command. */
export async function readState(
	session: SqlSession,
	id: string,
	operation: string,
): Promise<Omit<SagaStatus, 'steps'> | undefined> {
	const { rows } = await session.query(sql`
		select state, ${shownState} as shown from flotilla_sagas where id = ${id} and operation = ${operation}`);
	return rows[0] && stateOf(rows[0]);
}

function stateOf({ state, shown }: SqlRow): Omit<SagaStatus, 'steps'> {
	const isRunning = shown === 'waiting' || shown === 'retrying';
	return {
		state: isRunning ? 'running' : (shown as SagaStatus['state']),
		hasEnded: state === 'ended',
	};
}

/** Whether a saga has ended, and how. */
export interface SagaEnd {
	readonly hasEnded: boolean;
	/** As JSON, perhaps encrypted. */
	readonly response: string | undefined;
	/** The major version of its input. */
	readonly version: number;
}

/** @param operation The lasting address of its command. */
export async function readEnd(
	session: SqlSession,
	id: string,
	operation: string,
): Promise<SagaEnd | undefined> {
	const { rows } = await session.query(sql`
		select state, response, version from flotilla_sagas where id = ${id} and operation = ${operation}`);
	const [row] = rows;
	if (row === undefined) return undefined;
	const response = row.response === null ? undefined : String(row.response);
	return { hasEnded: row.state === 'ended', response, version: Number(row.version) };
}

/** The error of a saga that waits for an operator, without its stack; `undefined` for any other saga. */
export async function readFailure(session: SqlSession, id: string): Promise<string | undefined> {
	const { rows } = await session.query(
		sql`select state, error from flotilla_sagas where id = ${id}`,
	);
	const [row] = rows;
	return row?.state === 'failed' ? String(row.error).split('\n', 1)[0] : undefined;
}

export interface Counted {
	/** `running`, `compensating`, `retrying`, `failed` or `expected`. */
	readonly state: string;
	readonly operation: string;
	readonly sagas: number;
}

/** Counts the sagas that are awake or asleep, by their state and command. */
export async function countSagas(
	session: SqlSession,
	which: 'awake' | 'asleep',
): Promise<readonly Counted[]> {
	const stored =
		which === 'awake' ? sql`'running', 'compensating', 'failed'` : sql`'waiting', 'expected'`;
	const { rows } = await session.query(sql`
		select case when state = 'waiting' then 'running' when state = 'running' and failed_attempts > 0 then 'retrying'
			else state end as shown, operation, count(*) as sagas
		from flotilla_sagas where state in (${stored}) group by 1, 2`);
	return rows.map(({ shown, operation, sagas }) => ({
		state: String(shown),
		operation: String(operation),
		sagas: Number(sagas),
	}));
}
