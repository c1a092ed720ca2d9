// A service with a repository. `bill` crashes if its project has an approved entry.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
import { Entries } from './repository.ts';

const Entry = z.object({ id: z.string(), project: z.string() });

export const Timesheets = contract('timesheets', {
	version: 1,
	commands: { add: { input: Entry }, approve: { input: Entry }, bill: { input: Entry } },
});

const sql =
	'create table entries (id text primary key, project text not null, state text not null)';

const timesheets = service(Timesheets, { migrations: [{ name: '0001', sql }] }, ({ tx }) => ({
	commands: {
		add: ({ id, project }) =>
			tx(async (t) => {
				await new Entries(t).add(id, project);
			}),
		approve: ({ id }) => tx((t) => new Entries(t).approve(id)),
		bill: ({ project }) =>
			tx(async (t) => {
				const { changes } = await t.run`
					update entries set state = 'billed' where project = ${project} and state = 'approved'`;
				if (changes > 0) throw new RangeError('no rate');
			}),
	},
}));

export default app('timesheets', [timesheets]);
