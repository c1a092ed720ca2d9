import type { BatchedRows, Dialect } from '../../host/database.ts';
import { type ParameterValue, type Sql, sql, sqlOf } from '../statements/sql.ts';

/** Up to this many rows, SQLite gets each value as a parameter. Writing and parsing JSON would cost it more than the insert. */
const fewRows = 3;

/** Lets the engine replace a write by a row of a batch. */
export function batched<Row>(statement: Sql, batch: BatchedRows<Row>): Sql {
	return Object.assign(statement, { batch });
}

/** Declares that a statement uses only the batched rows of one key, so that the others can wait. */
export function forKey(batchKey: string, statement: Sql): Sql {
	return Object.assign(statement, { batchKey });
}

/**
 * Makes a function that passes any number of rows as one parameter, so that few prepared statements serve all batches.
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
	const names = Object.keys(columns) as (keyof Row & string)[];
	const ofFew = Array.from({ length: fewRows }, (_, index) => parameterRows(names, index + 1));
	return (rows, dialect) => {
		const strings = dialect === 'sqlite' ? ofFew[rows.length - 1] : undefined;
		if (strings === undefined) return sql(templates[dialect], { json: JSON.stringify(rows) });
		const values: ParameterValue[] = [];
		for (const row of rows) for (const name of names) values.push(row[name] as ParameterValue);
		return sqlOf(strings, values);
	};
}

function parameterRows(names: readonly string[], count: number): readonly string[] {
	const row = `select ${names.map((name) => `? as ${name}`).join(', ')}`;
	return `(${Array(count).fill(row).join(' union all ')}) as batch`.split('?');
}

function template(...strings: string[]): TemplateStringsArray {
	return Object.assign(strings, { raw: strings });
}
