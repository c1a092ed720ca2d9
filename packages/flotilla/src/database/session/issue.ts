import type { SqlSession, SqlStatement } from '../../host/database.ts';
import { reported } from './reported.ts';

/** Issues a statement without waiting for its response. If it fails, the transaction reports the failure. */
export function issue(session: SqlSession, statement: SqlStatement): void {
	void reported(session.query(statement));
}
