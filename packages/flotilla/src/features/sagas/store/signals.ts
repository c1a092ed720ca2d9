import { type Sql, sql } from '../../../database/statements/sql.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { SignalOutcome } from '../../../service/saga-control.ts';
import { sagaLimits } from '../limits.ts';
import type { BegunSaga } from '../model/stored-saga.ts';
import type { WaitInputs } from '../model/waits.ts';
import { expectedSaga } from './insert.ts';
import { lostSaga } from './rows.ts';

/** A signal as its sender gives it. */
export interface NewSignal {
	/** The id of the saga. */
	readonly id: string;
	readonly name: string;
	/** Its data as JSON. */
	readonly value: string;
}

/** A signal ends a wait, but not the delay before a retry. */
const woken = sql`case when flotilla_sagas.failed_attempts > 0 then flotilla_sagas.wake_at_ms else 0 end`;

/** Queues a signal for a saga that may still take it, and wakes the saga. One that has not started gets a row. */
export async function signalSaga(
	session: SqlSession,
	signal: NewSignal,
	now: Sql,
): Promise<SignalOutcome> {
	const { id, name } = signal;
	const counted = sql`
		do update set signals = flotilla_sagas.signals + 1,
			wake_at_ms = case when flotilla_sagas.state = 'expected' then excluded.wake_at_ms else ${woken} end
		where flotilla_sagas.outcome = ''
		returning state, signals`;
	const [saga] = (await session.query(expectedSaga(id, now, counted))).rows;
	if (saga === undefined) return 'ended';
	if (Number(saga.signals) > sagaLimits.queuedSignals) {
		const { rows } = await session.query(sql`
			select count(*) as waiting from flotilla_saga_signals where saga = ${id}`);
		if (Number(rows[0]?.waiting) >= sagaLimits.queuedSignals) {
			const message = `The signal '${name}' was rejected: the saga ${id} has ${sagaLimits.queuedSignals} signals that it has not taken.`;
			throw new FlotillaError('FLOTILLA_OVERLOADED', message, { details: { isOfOneItem: true } });
		}
	}
	await insertSignal(session, signal, now);
	return saga.state === 'expected' ? 'early' : 'queued';
}

/** The name of the signal by which a child saga gives its response to its parent. */
export function childSignal(id: string): string {
	return `flotilla:child ${id}`;
}

/** Gives the response of a child saga to its parent and wakes it, unless that has ended or continued as new. */
export async function signalParent(
	session: SqlSession,
	{ id, parent }: Pick<BegunSaga, 'id' | 'parent'>,
	response: string,
	now: Sql,
): Promise<void> {
	if (parent === undefined) return;
	const { changes } = await session.query(sql`
		update flotilla_sagas set wake_at_ms = ${woken}, signals = signals + 1
		where id = ${parent.id} and run = ${parent.run} and state <> 'ended'`);
	if (changes === 0) return;
	await insertSignal(session, { id: parent.id, name: childSignal(id), value: response }, now);
}

async function insertSignal(session: SqlSession, signal: NewSignal, now: Sql): Promise<void> {
	await session.query(sql`
		insert into flotilla_saga_signals (saga, number, name, value, at_ms)
		select id, signals, ${signal.name}, ${signal.value}, ${now} from flotilla_sagas where id = ${signal.id}`);
}

/** Reads the time and the signals that a saga has not taken. */
export async function readOutside(
	session: SqlSession,
	id: string,
	after: number,
	now: Sql,
): Promise<WaitInputs> {
	const saga = await session.query(sql`
		select ${now} as now, signals from flotilla_sagas where id = ${id}`);
	const [row] = saga.rows;
	// Its tenant is moving to another shard.
	if (row === undefined) throw lostSaga(id);
	const { rows } = await session.query(sql`
		select name, number, value, at_ms from flotilla_saga_signals
		where saga = ${id} and number > ${after} order by number`);
	return {
		nowMs: Number(row.now),
		signalled: Number(row.signals),
		signals: rows.map(({ name, number, value, at_ms }) => ({
			name: String(name),
			number: Number(number),
			value: String(value),
			atMs: Number(at_ms),
		})),
	};
}
