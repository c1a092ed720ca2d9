import { app, isFlotillaError, service, type Transaction, type Writer } from 'flotilla';
import { z } from 'zod';
import { Coordinator, Nest } from './contracts.ts';
import type { Action } from './scripts.ts';

const needs = { nest: Nest };
type Handle = Transaction<typeof Nest, typeof needs>;

class Thrown extends Error {}

const isPlanned = (error: unknown): boolean =>
	error instanceof Thrown || isFlotillaError(error, 'FLOTILLA_DATABASE_CONSTRAINT');

const insert = (t: Writer, n: number) => t.run`insert into numbers (n) values (${n})`;

async function perform(t: Handle, actions: readonly Action[], depth = 0): Promise<void> {
	for (const action of actions) {
		if (action.type === 'nest') {
			await nest(t, action.by, `s${depth}`, () => perform(t, action.body, depth + 1)).catch(
				(error: unknown) =>
					action.catches && isPlanned(error) ? undefined : Promise.reject(error),
			);
		} else if (!('n' in action)) {
			if (action.type === 'throw') throw new Thrown();
			await insert(t, 0);
		} else if (action.type === 'insert') await insert(t, action.n);
		else if (action.type === 'emit') t.emit.counted({ n: action.n, key: `${action.n % 8}` });
		else if (action.type === 'enqueue') t.enqueue.nest.note({ n: action.n });
		else if (action.type === 'start saga') void t.startSaga.noteInSaga({ n: action.n });
		else {
			const placeholder = t.dialect === 'postgres' ? '$1' : '?';
			await t.query(`insert into numbers (n) values (${placeholder})`, [action.n]);
		}
	}
}

async function nest(t: Writer, by: string, name: string, work: () => Promise<void>): Promise<void> {
	if (by === 'savepoint') return t.savepoint(work);
	await t.query(by === 'begin' ? 'begin' : `savepoint ${name}`);
	try {
		await work();
	} catch (error) {
		await t.query(by === 'begin' ? 'rollback' : `rollback to savepoint ${name}`);
		throw error;
	}
	await t.query(by === 'begin' ? 'commit' : `release savepoint ${name}`);
}

const sql = 'create table numbers (n bigint primary key); insert into numbers (n) values (0)';

const nests = service(
	Nest,
	{ needs, migrations: [{ name: '0001', sql }] },
	({ tx, read, saga }) => ({
		queries: {
			numbers: async () => {
				const rows = await read(
					(t) => t.all(z.object({ n: z.int() }))`select n from numbers where n > 0 order by n`,
				);
				return rows.map(({ n }) => n);
			},
		},
		commands: {
			run: ({ json }, { errors }) =>
				tx((t) =>
					perform(t, JSON.parse(json)).catch((error: unknown) => {
						throw isPlanned(error) ? errors.failed({}) : error;
					}),
				),
			note: ({ n }) => tx(async (t) => void (await insert(t, n))),
			noteInSaga: ({ n }) => saga((s) => s.tx('note', async (t) => void (await insert(t, n)))),
		},
		on: { nest: { counted: ({ n }, { t }) => insert(t, n) } },
	}),
);

const coordinator = service(Coordinator, { needs, migrations: [] }, ({ atomic, call }) => ({
	commands: {
		run: (input, { errors }) =>
			atomic(async () => {
				if (!(await call.nest.try.run(input)).ok) throw errors.failed({});
			}),
	},
}));

export default app('savepoints', [nests, coordinator]);
