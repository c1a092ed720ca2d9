// A correct app whose job has only one attempt. Tests change it by replacing a piece of this file.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const Search = contract('search', { version: 1, commands: { put: { input: Id } } });
const Notes = contract('notes', {
	version: 1,
	commands: { add: { input: Id, auth: 'user' }, index: { input: Id, timeoutMs: 2_000 } },
});

const migrations = [{ name: '0001', sql: 'create table entries (id text primary key)' }];

const search = service(Search, { migrations }, ({ tx }) => ({
	commands: {
		put: async ({ id }) => {
			await tx((t) => t.run`insert into entries (id) values (${id}) on conflict (id) do nothing`);
		},
	},
}));

const options = { needs: { self: Notes, search: Search }, migrations: [] };

const notes = service(Notes, options, ({ tx, call }) => ({
	commands: {
		add: async ({ id }) => {
			await tx((t) => t.enqueue.self.index({ id }, { retry: { maxAttempts: 1 } }));
		},
		index: async ({ id }) => {
			await call.search.put({ id });
		},
	},
}));

export default app('indexing', [notes, search]);
