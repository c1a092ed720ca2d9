// A service for several tenants, which may use the same ids. Tests fill in the bodies of `get` and `change`.
import { app, service } from 'flotilla';
import { z } from 'zod';
import { Notes } from './contracts.ts';

const Note = z.object({ id: z.string(), text: z.string() });
const sql = `
	create table notes (
		tenant text not null, id text not null, text text not null, owner_id text, primary key (tenant, id));
	create table shares (tenant text not null, note_id text not null);
	insert into shares values ('acme', 'n-2')`;

const notes = service(Notes, { migrations: [{ name: '0001', sql }] }, (environment) => {
	const { read, tx, currentTenant } = environment;
	return {
		queries: {
			list: () =>
				read((t) => t.all(Note)`select id, text from notes where tenant = ${currentTenant()}`),
			audit: () => read((t) => t.all(Note)`select id, text from notes`),
			get: () => {},
		},
		commands: {
			add: ({ id, text }) =>
				tx(async (t) => {
					await t.run`insert into notes (tenant, id, text) values (${currentTenant()}, ${id}, ${text})
						on conflict do nothing`;
				}),
			change: () => {},
			ping: () => {},
		},
	};
});

export default app('notes', [notes]);
