import type { BatchedRows, Dialect } from '../host/database.ts';
import { type Sql, sql } from './sql.ts';

/** Lets the engine replace a write by a row of a batch. */
export function batched<Row>(statement: Sql, batch: BatchedRows<Row>): Sql {
	return Object.assign(statement, { batch });
}

/** Declares that a statement uses only the batched rows of one key, so that the others can wait. */
export function forKey(batchKey: string, statement: Sql): Sql {
	return Object.assign(statement, { batchKey });
}

/**
 * Makes a function that passes any number of rows as one parameter, so that one prepared statement serves all batches.
 * Its piece of SQL is a table named `batch`, in the order of the rows.
 *
 * @param columns The SQL type of each property of a row. A missing property is null.
 */
export function rowSource<Row>(
	columns: Readonly<Partial<Record<keyof Row, 'text' | 'bigint'>>>,
): (rows: readonly Row[], dialect: Dialect) => Sql {
	const all = Object.entries(columns);
	const declared = all.map(([name, type]) => `${name} ${type}`).join(', ');
	const extracted = all.map(([name]) => `value ->> '${name}' as ${name}`).join(', ');
	const templates = {
		postgres: template('json_to_recordset(', `) as batch (${declared})`),
		sqlite: template(`(select ${extracted} from json_each(`, ')) as batch'),
	};
	return (rows, dialect) => sql(templates[dialect], { json: JSON.stringify(rows) });
}

function template(...strings: string[]): TemplateStringsArray {
	return Object.assign(strings, { raw: strings });
}
