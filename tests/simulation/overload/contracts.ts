import { contract } from 'flotilla';
import { z } from 'zod';

const Entry = z.object({ id: z.string() });

/** Each entry takes many round trips to the database. */
export const Archive = contract('archive', {
	version: 1,
	queries: { ping: { auth: 'public' } },
	commands: {
		store: { input: Entry, auth: 'public', timeoutMs: 8_000 },
		storeLater: { input: Entry, auth: 'public' },
	},
});
