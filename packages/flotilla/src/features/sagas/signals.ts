import { type Sql, sql } from '../../database/sql.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { SqlSession } from '../../host/database.ts';
import { sagaLimits } from './limits.ts';
import type { WaitInputs } from './waits.ts';

/** Queues a signal for a saga that has not ended, and wakes it. */
export async function notifySaga(
	session: SqlSession,
	{ id, name, value }: { readonly id: string; readonly name: string; readonly value: string },
	now: Sql,
): Promise<void> {
	const { changes } = await session.query(sql`
		update flotilla_sagas set wake_at_ms = 0, signals = signals + 1
		where id = ${id} and state in ('running', 'blocked')`);
	if (changes === 0) return;
	const { rows } = await session.query(sql`
		select count(*) as waiting from flotilla_saga_signals where saga = ${id}`);
	if (Number(rows[0]?.waiting) >= sagaLimits.queuedSignals) {
		const message = `The signal '${name}' was rejected: the saga ${id} has ${sagaLimits.queuedSignals} signals that it has not taken.`;
		throw new FlotillaError('FLOTILLA_OVERLOADED', message);
	}
	await session.query(sql`
		insert into flotilla_saga_signals (saga, number, name, value, at_ms)
		select id, signals, ${name}, ${value}, ${now} from flotilla_sagas where id = ${id}`);
}

/** Reads the time and the signals that a saga has not taken. */
export async function readOutside(session: SqlSession, id: string, now: Sql): Promise<WaitInputs> {
	const saga = await session.query(sql`
		select ${now} as now, signals from flotilla_sagas where id = ${id}`);
	const [row] = saga.rows;
	const { rows } = await session.query(sql`
		select name, number, value, at_ms from flotilla_saga_signals
		where saga = ${id} order by number`);
	return {
		nowMs: Number(row?.now),
		signalled: Number(row?.signals),
		signals: rows.map(({ name, number, value, at_ms }) => ({
			name: String(name),
			number: Number(number),
			value: String(value),
			atMs: Number(at_ms),
		})),
	};
}
