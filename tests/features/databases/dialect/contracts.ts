import { contract } from 'flotilla';
import { z } from 'zod';

const Text = z.object({ text: z.string() });
export const Note = Text.extend({ mood: z.string() });
export const Id = z.object({ id: z.int() });

export const Notes = contract('notes', {
	version: 1,
	queries: { similar: { input: Text, output: z.array(Note) } },
	commands: { add: { input: Text } },
});

export const Tickets = contract('tickets', {
	version: 1,
	commands: { draw: { input: Text, output: Id } },
});

export const Chats = contract('chats', {
	version: 1,
	commands: {
		/** Returns the messages that are left. */
		remove: { input: z.object({ id: z.string() }), output: z.array(z.string()) },
	},
});
