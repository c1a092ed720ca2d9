import { setTimeout as sleep } from 'node:timers/promises';
import { rowsAt } from '../checkout/postgres-server.ts';

/** Runs a query that keeps its snapshot until it is disposed, as `pg_dump` does. */
export async function holdSnapshot(url: string): Promise<AsyncDisposable> {
	const text = 'select pg_sleep(3600) as uncounted';
	const query = rowsAt(url, 'public', text).catch(() => {});
	const ofHolder = (column: string) =>
		rowsAt(
			url,
			'public',
			`select ${column} from pg_stat_activity where query = '${text}' and backend_xmin is not null`,
		);
	while ((await ofHolder('pid')).length === 0) await sleep(10);
	return {
		[Symbol.asyncDispose]: async () => {
			await ofHolder('pg_cancel_backend(pid)');
			await query;
		},
	};
}
