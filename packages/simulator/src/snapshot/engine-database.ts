import type { Database, ScriptSession } from 'flotilla/engine';
import type { Access, ServiceEngine } from '../database/database-engine.ts';

/** Gives a tool with one transaction at a time, such as a restore, direct access to a simulated PostgreSQL. No virtual time passes. */
export function databaseOn(name: string, engine: ServiceEngine): Database {
	const running =
		(access: Access) =>
		async <T>(work: (session: ScriptSession) => Promise<T>): Promise<T> => {
			const transaction = engine.begin(access, 'serializable');
			transaction.enter();
			try {
				const result = await work({
					query: async (statement) => transaction.execute(statement).result,
					script: async (text) => transaction.script(text),
				});
				transaction.commit(undefined);
				return result;
			} finally {
				transaction.leave();
			}
		};
	const unsupported = () => Promise.reject(new TypeError('A restore prepares no transactions.'));
	return {
		name,
		dialect: 'postgres',
		kind: 'server',
		isSingleSession: true,
		transaction: running('write'),
		snapshot: running('read'),
		exclusive: running('exclusive'),
		prepare: unsupported,
		decide: unsupported,
		prepared: async () => [],
		notify: () => {},
		onNotify: () => {},
		close: async () => {},
	};
}
