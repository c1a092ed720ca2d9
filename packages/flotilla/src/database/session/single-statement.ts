import type { SqlSession, Transactions } from '../../host/database.ts';
import { reported } from './reported.ts';

const issued = Promise.resolve();

/**
 * Runs `work`, which issues one statement or several at once, in its own transaction or snapshot: `read-committed`, for the
 * tables of the platform. A server gets the statement and COMMIT at once, because nothing waits between them.
 */
export async function singleStatement<T>(
	database: Transactions,
	kind: 'transaction' | 'snapshot',
	work: (session: SqlSession) => Promise<T>,
): Promise<T> {
	let result: Promise<T> | undefined;
	const issue = (session: SqlSession): Promise<void> => {
		result = reported(work(session));
		return issued;
	};
	await database[kind](issue, 'read-committed');
	return result as Promise<T>;
}

/**
 * Makes a session in which each statement is a separate snapshot, for reads that need not agree with each other. A server
 * then needs no transaction, and a function with several statements does not repeat its first one.
 */
export function separateReads(database: Transactions): SqlSession {
	return {
		query: (statement) =>
			singleStatement(database, 'snapshot', (session) => session.query(statement)),
	};
}
