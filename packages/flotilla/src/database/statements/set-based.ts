import { statementsIn } from '../../sql/ddl.ts';
import { beginsWith } from '../../sql/tokens.ts';
import { type Sql, sql } from './sql.ts';

const MARK = '/* flotilla: set-based */';

/**
 * Marks a statement of the platform that may change any number of rows, and cannot be cut into batches because its
 * transaction must be atomic. A replicated database then logs the statement instead of the rows, which may not fit.
 *
 * Every member must get the same result: no time, no chance, no `limit`, no `returning`, and no cascade.
 */
export function setBased(statement: Sql): Sql {
	return sql`${statement} /* flotilla: set-based */`;
}

/** Marks every statement of a SQLite script that changes rows. */
export function allSetBased(script: string): string {
	return statementsIn(script, 'sqlite')
		.map(({ text, tokens }) =>
			beginsWith(tokens, 'insert|update|delete|with')
				? `${text.replace(/;$/, '')}\n${MARK};`
				: text,
		)
		.join('');
}

export function isSetBased(text: string): boolean {
	return text.endsWith(MARK);
}
