// A correct app: a library clears the desk of a reader who stays away for an hour. Tests plant a bug by replacing a piece of this file.
import { app, type Reader, service } from 'flotilla';
import { z } from 'zod';
import { Carrels } from './contracts.ts';

const HOUR_MS = 3_600_000;
const Carrel = z.object({ state: z.string(), absences: z.int() });

const sql =
	'create table carrels (id text primary key, state text not null, absences bigint not null, cleared_for bigint)';

const options = { needs: { self: Carrels }, migrations: [{ name: '0001', sql }] };

const find = (t: Reader, id: string) => t.first(Carrel)`select * from carrels where id = ${id}`;

const carrels = service(Carrels, options, ({ tx }) => ({
	commands: {
		take: (_, { commandId: id }) =>
			tx(async (t) => {
				await t.run`insert into carrels values (${id}, 'occupied', 0, null)`;
				return { id };
			}),
		leave: ({ id }, { errors }) =>
			tx(async (t) => {
				const before = await find(t, id);
				if (before?.state !== 'occupied') throw errors.wrongState({});
				const absence = before.absences + 1;
				await t.run`update carrels set state = 'away', absences = ${absence} where id = ${id}`;
				t.enqueue.self.clear({ id, absence }, { delayMs: HOUR_MS });
			}),
		comeBack: ({ id }, { errors }) =>
			tx(async (t) => {
				if ((await find(t, id))?.state !== 'away') throw errors.wrongState({});
				await t.run`update carrels set state = 'occupied' where id = ${id}`;
			}),
		handIn: ({ id }, { errors }) =>
			tx(async (t) => {
				const state = (await find(t, id))?.state;
				if (state !== 'occupied' && state !== 'away') throw errors.wrongState({});
				await t.run`update carrels set state = 'free' where id = ${id}`;
			}),
		clear: ({ id, absence }) =>
			tx(async (t) => {
				const carrel = await find(t, id);
				if (carrel?.state !== 'away' || carrel.absences !== absence) return;
				await t.run`update carrels set state = 'cleared', cleared_for = ${absence} where id = ${id}`;
			}),
	},
}));

export default app('carrels', [carrels]);
