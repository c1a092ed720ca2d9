import connect from 'postgres';
import type { LockPlace, Locks } from './lock-subject.ts';

/** An advisory lock belongs to a connection, so each holder needs one. */
export async function open({ databaseUrl = '' }: LockPlace): Promise<Locks> {
	const pool = connect(databaseUrl, { max: 16 });
	return {
		async hold(name, work) {
			const sql = await pool.reserve();
			try {
				const [row] = await sql`select pg_try_advisory_lock(hashtextextended(${name}, 0)) as taken`;
				if (!row?.taken) throw new Error(`the lock ${name} is busy`);
				await work().finally(() => sql`select pg_advisory_unlock(hashtextextended(${name}, 0))`);
			} finally {
				sql.release();
			}
		},
		close: () => pool.end(),
	};
}
