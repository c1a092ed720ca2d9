import { contract } from 'flotilla';
import { z } from 'zod';

export const Entry = z.object({ id: z.string() });

export const Journal = contract('journal', {
	version: 1,
	commands: {
		write: { input: Entry },
		/** Returns the unread entries and marks them as read. */
		read: { output: z.object({ entries: z.array(Entry) }) },
	},
});
