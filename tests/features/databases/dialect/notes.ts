import { type Service, service } from 'flotilla';
import type { DatabaseDeclaration } from 'flotilla/engine';
import { migrationsFrom } from 'flotilla/migrations';
import { Note, Notes } from './contracts.ts';

const migrations = migrationsFrom(new URL('notes', import.meta.url));

export function notes(more: DatabaseDeclaration = {}): Service {
	const database = { dialect: 'postgres', extensions: ['pg_trgm'], ...more } as const;
	return service(Notes, { migrations, database }, ({ read, tx }) => ({
		queries: {
			similar: ({ text }) =>
				read((t) => t.all(Note)`select text, mood from notes where text % ${text} order by text`),
		},
		commands: {
			add: ({ text }) =>
				tx(async (t) => void (await t.run`insert into notes (text) values (${text})`)),
		},
	}));
}
