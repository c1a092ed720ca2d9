// Transactions as data, which run through Flotilla or through a plain driver.
import type { Schema } from './generated-schemas.ts';

/** Each step has a table, and a small number for an id. */
const STATEMENTS = {
	insert: 'insert into t# (id, n) values ($1, 0)',
	insertNew:
		'insert into t# (id, n) select 1000 + value * 10 + $1, 1 from counter on conflict do nothing',
	insertReturning:
		'insert into t# (id, n) values ($1 + 10, 0) on conflict do nothing returning stamp::text',
	update: 'update t# set n = n + 1 where id = $1',
	updateDefault: 'update t# set n = 0, stamp = default where id = $1',
	delete: 'delete from t# where id = (select min(id) from t# where id >= $1)',
	deleteReturning:
		'delete from t# where id = (select min(id) from t# where id >= $1) returning stamp::text',
	read: "select concat_ws(' ', id, n, stamp) from t# where id >= $1 order by id desc limit 3",
	readSetting: "select coalesce(current_setting('app.marks', true), '') where $1 >= 0",
	divide: 'select (1 / $1::int)::text',
} as const;

export const STEP_KINDS = [
	...(Object.keys(STATEMENTS) as (keyof typeof STATEMENTS)[]),
	'query',
	'cursor',
	'throw',
] as const;

export interface Step {
	readonly kind: (typeof STEP_KINDS)[number];
	readonly table: number;
	readonly id: number;
	/** Whether it runs in a savepoint, so that the program continues after its error. */
	readonly isNested: boolean;
	/** Whether the program looks at the number of changed rows. */
	readonly readsChanges: boolean;
}

export interface Driver {
	/** Returns the values of the only column. */
	query(text: string, ...values: number[]): Promise<readonly unknown[]>;
	write(text: string, ...values: number[]): Promise<{ readonly changes: number }>;
	savepoint(action: 'create' | 'release' | 'rollback'): Promise<unknown>;
}

/** The results that the last run of a program has seen. */
export interface Trace {
	/** Its place in the order of commits. One that fails stands before the program that commits with the same number. */
	turn: number;
	seen: unknown[];
}

export async function runProgram(
	driver: Driver,
	schema: Schema,
	steps: readonly Step[],
	trace: Trace,
): Promise<void> {
	const [turn] = await driver.query('update counter set value = value + 1 returning value');
	const seen: unknown[] = [];
	Object.assign(trace, { turn: Number(turn), seen });
	await driver.write('insert into turns select value from counter');
	for (const step of steps) {
		if (!step.isNested) {
			seen.push(await runStep(driver, schema, step));
			continue;
		}
		await driver.savepoint('create');
		try {
			seen.push(await runStep(driver, schema, step));
		} catch (error) {
			await driver.savepoint('rollback');
			seen.push(codeOf(error));
		}
		await driver.savepoint('release');
	}
}

async function runStep(
	driver: Driver,
	{ queries }: Schema,
	{ kind, table, id, readsChanges }: Step,
): Promise<unknown> {
	const index = table % queries.length;
	if (kind === 'throw') throw Object.assign(new Error('The program gives up.'), { code: 'thrown' });
	if (kind === 'query') return driver.query(queries[index] as string);
	if (kind === 'cursor') {
		await driver.query(`declare own cursor for select id from t${index} order by id`);
		return driver.query('fetch 2 from own');
	}
	const text = STATEMENTS[kind].replaceAll('#', String(index));
	if (text.startsWith('select') || kind.endsWith('Returning')) return driver.query(text, id);
	const result = await driver.write(text, id);
	return readsChanges ? result.changes : null;
}

/** The SQLSTATE of the server, if the error has one. */
export function codeOf(error: unknown): string {
	const { code, cause } = error as { code: string; cause?: { code?: string } };
	return cause?.code ?? code;
}
