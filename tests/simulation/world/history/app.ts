// A correct service with the migrations of some years.
import { type App, app, contract, service } from 'flotilla';
import { z } from 'zod';

const Archive = contract('archive', {
	version: 1,
	commands: { add: { input: z.object({ id: z.string() }) } },
});

const MIGRATIONS = 600;

const migrations = Array.from({ length: MIGRATIONS }, (_, index) => ({
	name: String(index + 1).padStart(4, '0'),
	sql: `create table shelf_${index} (id text primary key)`,
}));

const archive = service(Archive, { migrations }, ({ tx }) => ({
	commands: {
		add: async ({ id }) => {
			await tx((t) => t.run`insert into shelf_0 values (${id}) on conflict do nothing`);
		},
	},
}));

const history: App = app('history', [archive]);
export default history;
