import { z } from 'zod';
import { sql } from '../database/statements/sql.ts';
import { feature } from '../service/feature.ts';
import type { Feature } from '../service/uses.ts';
import { administerServices } from './administer.ts';
import { type AdminContract, type AdminOperation, adminContract } from './contract.ts';
import type { NoInput } from './schemas.ts';

const Note = z.object({ text: z.string().min(1).describe('The text of the note.') });

export const NotesAdmin: AdminContract<{
	scope: 'service';
	queries: { list: AdminOperation<NoInput, { text: string }> };
	commands: { add: AdminOperation<{ text: string; times?: number | undefined }, { text: string }> };
}> = adminContract('notes', {
	scope: 'service',
	queries: { list: { description: 'List the notes.', input: z.object({}), output: Note } },
	commands: {
		add: {
			description: 'Add a note, or several numbered ones.',
			input: Note.extend({ times: z.int().optional() }),
			output: Note,
		},
	},
});

/** A feature as a user would write it: a table, and admin operations for it. */
export const notes: Feature = feature({
	name: 'notes',
	migrations: [{ name: 'notes-1', sql: 'create table operator_notes (text text primary key);' }],
	create: ({ units }) => ({
		admin: () =>
			administerServices(NotesAdmin, units, ({ database }) => ({
				queries: {
					list: (_, page) =>
						database.snapshot((session) =>
							page.select(
								session,
								{ from: sql`select text from operator_notes`, orderBy: ['text'] },
								(row) => ({ text: String(row.text) }),
							),
						),
				},
				commands: {
					add: ({ text, times }) =>
						database.transaction(async (session) => {
							const texts =
								times === undefined
									? [text]
									: Array.from({ length: times }, (_, n) => `${text}${n}`);
							for (const one of texts)
								await session.query(sql`insert into operator_notes values (${one})`);
							return texts.map((one) => ({ text: one }));
						}),
				},
			})),
	}),
});
